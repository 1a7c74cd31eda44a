// The messages that the v2 etcdctl prints when no endpoint responds.
import { errorMessage, systemErrorCode } from '@corral/kit';
import type { FailedAttempt } from '../sender.js';
import { ClientError } from '../errors.js';

export function isUnavailable(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
}

export function lacksV2({ details }: ClientError): boolean {
  const attempts = (details['attempts'] ?? []) as readonly FailedAttempt[];
  return attempts.some(({ lacksApi }) => lacksApi === true);
}

/** Formats the full message. Like the original, it lists the reasons twice, the second time one per line. */
export function unavailableText(error: ClientError): string {
  const reasonLines = formatGoErrors(error).join('');
  return `Error:  ${unavailableReason(error)}\n${reasonLines}${reasonLines === '' ? '' : '\n'}`;
}

/** Formats only the reason, as the member commands print it. */
export function unavailableReason(error: ClientError): string {
  if (error.details['timedOut'] === true) return 'context deadline exceeded';
  const reasons = formatGoErrors(error).join('; ');
  return `client: etcd cluster is unavailable or misconfigured; ${reasons}`;
}

/** Returns one line per endpoint, or none if the request timed out. */
function formatGoErrors({ details }: ClientError): readonly string[] {
  if (details['timedOut'] === true) return [];
  const attempts = (details['attempts'] ?? []) as readonly FailedAttempt[];
  return attempts.map((attempt, i) => `error #${i}: ${formatGoError(attempt)}\n`);
}

/** Translates the most common failures into the messages of Go's net package and etcd's client. */
function formatGoError({ endpoint, cause }: FailedAttempt): string {
  const text = errorMessage(cause);
  const scheme = /^([^:]*):/.exec(endpoint)?.[1] ?? '';
  if (scheme !== 'http' && scheme !== 'https') return `unsupported protocol scheme "${scheme}"`;
  const refusedAddress = /^connect ECONNREFUSED (\S+)$/.exec(text)?.[1];
  if (refusedAddress !== undefined)
    return `dial tcp ${refusedAddress}: connect: connection refused`;
  if (/^no response within \d+ ms$/.test(text)) {
    return `client: endpoint ${endpoint} exceeded header timeout`;
  }
  const advice = certificateAdvice.get(systemErrorCode(cause) ?? '') ?? certificateAdvice.get(text);
  return advice === undefined ? text : `${text}. ${advice}`;
}

const caFileAdvice = 'Pass its CA certificate with --ca-file';

/** Advice for a rejected server certificate, keyed by Node's error code or OpenSSL's message. */
const certificateAdvice: ReadonlyMap<string, string> = new Map([
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', caFileAdvice],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', caFileAdvice],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', caFileAdvice],
  ['SELF_SIGNED_CERT_IN_CHAIN', caFileAdvice],
  ['CERT_HAS_EXPIRED', 'The server needs a new certificate'],
  [
    'CA signature digest algorithm too weak',
    'The certificate is signed with SHA-1 or MD5. The server needs a new one, signed ' +
      'with SHA-256. Until then, add its SHA-1 certificate to the --ca-file bundle',
  ],
]);
