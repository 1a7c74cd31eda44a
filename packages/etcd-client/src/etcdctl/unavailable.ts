// The messages that the v2 etcdctl prints when no endpoint responds.
import { errorMessage, systemErrorCode } from '@corral/kit';
import type { Attempt } from '../client.js';
import { ClientError } from '../errors.js';

export function isUnavailable(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
}

/** Whether one of the endpoints is an etcd without the v2 API. */
export function lacksV2({ details }: ClientError): boolean {
  const attempts = (details['attempts'] ?? []) as readonly Attempt[];
  return attempts.some(({ lacksApi }) => lacksApi === true);
}

/** Formats the full message. Like the original, it lists the reasons twice, the second time one per line. */
export function unavailableText(error: ClientError): string {
  const again = goReasons(error).join('');
  return `Error:  ${unavailableReason(error)}\n${again}${again === '' ? '' : '\n'}`;
}

/** Formats only the reason, as the member commands print it. */
export function unavailableReason(error: ClientError): string {
  if (error.details['timedOut'] === true) return 'context deadline exceeded';
  const reasons = goReasons(error).join('; ');
  return `client: etcd cluster is unavailable or misconfigured; ${reasons}`;
}

/** Returns one line per endpoint, or none if the request timed out. */
function goReasons({ details }: ClientError): readonly string[] {
  if (details['timedOut'] === true) return [];
  const attempts = (details['attempts'] ?? []) as readonly Attempt[];
  return attempts.map((attempt, i) => `error #${i}: ${goReason(attempt)}\n`);
}

/** Translates the most common failures into the messages of Go's net package and etcd's client. */
function goReason({ endpoint, cause }: Attempt): string {
  const text = errorMessage(cause);
  const scheme = /^([^:]*):/.exec(endpoint)?.[1] ?? '';
  if (scheme !== 'http' && scheme !== 'https') return `unsupported protocol scheme "${scheme}"`;
  const refused = /^connect ECONNREFUSED (\S+)$/.exec(text)?.[1];
  if (refused !== undefined) return `dial tcp ${refused}: connect: connection refused`;
  if (/^no response within \d+ ms$/.test(text)) {
    return `client: endpoint ${endpoint} exceeded header timeout`;
  }
  const cure = certificateCures.get(systemErrorCode(cause) ?? '') ?? certificateCures.get(text);
  return cure === undefined ? text : `${text}. ${cure}`;
}

const nameCa = 'Pass its CA certificate with --ca-file';

/** Advice for a rejected server certificate, keyed by Node's error code or OpenSSL's message. */
const certificateCures: ReadonlyMap<string, string> = new Map([
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', nameCa],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', nameCa],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', nameCa],
  ['SELF_SIGNED_CERT_IN_CHAIN', nameCa],
  ['CERT_HAS_EXPIRED', 'The server needs a new certificate'],
  [
    'CA signature digest algorithm too weak',
    'The certificate is signed with SHA-1 or MD5. The server needs a new one, signed ' +
      'with SHA-256. Until then, add its SHA-1 certificate to the --ca-file bundle',
  ],
]);
