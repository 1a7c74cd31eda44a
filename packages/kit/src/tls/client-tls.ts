// Loads a command-line client's TLS files: the CAs to trust and the key pair to present. Error
// messages match those of the original Go programs (etcdctl 2.3, command/util.go).
import { errorMessage, systemErrorCode } from '../errors/errors.js';
import { certificateBlocks, legacyCipherOptions, checkKeyPair, readPemFile } from './pem.js';
import { TlsFilesError } from './tls-files.js';
import { trustedCertificates } from './trust.js';

export type ClientTls = {
  /** `ca`, `cert` and `key` are PEM text. */
  readonly ca: readonly string[];
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly ciphers?: string;
};

export type LazyClientTls = Omit<ClientTls, 'ca'> & { readonly ca: () => readonly string[] };

type ClientTlsFiles = Readonly<Record<'certFile' | 'keyFile' | 'caFile', string | undefined>>;
type Environment = Readonly<Record<string, string | undefined>>;

/** Reads and validates the client's TLS files. Throws `TlsFilesError`, worded as in Go, if one is unusable. */
export function readClientTls(files: ClientTlsFiles, environment: Environment): ClientTls {
  const tls = readLazyClientTls(files, environment);
  return { ...tls, ca: tls.ca() };
}

/** Like `readClientTls`, but reads the system's CAs only when `ca` is called. Plain HTTP does not need them. */
export function readLazyClientTls(
  { certFile, keyFile, caFile }: ClientTlsFiles,
  environment: Environment,
): LazyClientTls {
  if ((certFile === undefined) !== (keyFile === undefined)) {
    const fileNames = `key: ${keyFile ?? ''}, cert: ${certFile ?? ''}`;
    throw tlsFilesError(`KeyFile and CertFile must both be present[${fileNames}]`);
  }
  const cert = certFile === undefined ? undefined : readPem(certFile);
  const key = keyFile === undefined ? undefined : readPem(keyFile);
  if (cert !== undefined && key !== undefined) assertKeyPairMatches(cert, key);
  if (caFile === undefined) {
    return {
      cert,
      key,
      ca: () => trustedCertificates(environment),
      ...legacyCipherOptions([cert ?? '']),
    };
  }
  const ca = readPem(caFile);
  if (certificateBlocks(ca).length === 0) throw tlsFilesError(`no PEM certificate in ${caFile}`);
  return { cert, key, ca: () => [ca], ...legacyCipherOptions([cert ?? '', ca]) };
}

function readPem(file: string): string {
  try {
    return readPemFile(file);
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    throw tlsFilesError(
      `open ${file}: ${isMissing ? 'no such file or directory' : errorMessage(error)}`,
    );
  }
}

function assertKeyPairMatches(cert: string, key: string): void {
  const problem = checkKeyPair(cert, key);
  if (problem === undefined) return;
  // Use Go's wording for the most common problem.
  const [, hint] = /^key values mismatch: (.*)$/.exec(problem) ?? [];
  if (hint === undefined) throw tlsFilesError(`tls: failed to use certificate and key: ${problem}`);
  throw tlsFilesError(`tls: private key does not match public key: ${hint}`);
}

function tlsFilesError(message: string): TlsFilesError {
  return new TlsFilesError('E_TLS_FILES', message);
}
