// What etcdctl says where no endpoint answers.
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

/** What etcdctl says when no endpoint answers: the reasons twice, the second time one a line. */
export function unavailableText(error: ClientError): string {
  const again = goReasons(error).join('');
  return `Error:  ${unavailableReason(error)}\n${again}${again === '' ? '' : '\n'}`;
}

/** The reason alone, as the members' commands print it. */
export function unavailableReason(error: ClientError): string {
  if (error.details['timedOut'] === true) return 'context deadline exceeded';
  const reasons = goReasons(error).join('; ');
  return `client: etcd cluster is unavailable or misconfigured; ${reasons}`;
}

/** One a line; none when the time was over. */
function goReasons({ details }: ClientError): readonly string[] {
  if (details['timedOut'] === true) return [];
  const attempts = (details['attempts'] ?? []) as readonly Attempt[];
  return attempts.map((attempt, i) => `error #${i}: ${goReason(attempt)}\n`);
}

/** The words of Go's net package and of etcd's client for the commonest failures. */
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

/** For certificates of servers that are refused, by the codes of Node, or OpenSSL's words. */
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
