// The gRPC client, which is shared with the tests in e2e/.
export { CallFailure, V3Client, V3Stream } from '@corral/etcd-client/testing';
