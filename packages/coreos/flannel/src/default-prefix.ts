// The default etcd directory of a network's configuration and leases.

export const defaultPrefix = '/coreos.com/network';
