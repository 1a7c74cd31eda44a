// The gRPC client that these tests share with those in e2e/.
export { CallFailure, V3Client, V3Stream } from '@corral/etcd-client/testing';
