// Recognizes the registry errors that mean that etcd is currently unavailable.
import { ClientError, EtcdApiError } from '@corral/etcd-client';

export function isUnavailable(error: unknown): boolean {
  // etcd's error codes 300 to 399 are Raft errors, such as having no leader.
  if (error instanceof EtcdApiError) return error.errorCode >= 300 && error.errorCode < 400;
  const codes = ['E_NO_ENDPOINT', 'E_UNKNOWN_OUTCOME'];
  return error instanceof ClientError && codes.includes(error.code);
}
