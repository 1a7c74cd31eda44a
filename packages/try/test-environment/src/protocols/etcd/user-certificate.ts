// Reads and validates the server certificate of `--tls-cert` and `--tls-key`, for suites that trust
// only their own CA.
import { X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import { createSecureContext } from 'node:tls';
import {
  UsageError,
  certificateBlocks,
  checkKeyPair,
  errorMessage,
  legacyCipherOptions,
  readPemFile,
  systemClock,
} from '@corral/kit';
import type { ProxyTlsOptions } from '@corral/fault-proxy';
import type { BootFlags } from '../../temporary-cluster/boot.js';

/** The extended key usages that allow a server: serverAuth and anyExtendedKeyUsage (RFC 5280). */
const serverUsages = ['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'];

/**
 * Reads the files of `--tls-cert` and `--tls-key`, or returns undefined if these flags are not set. Throws
 * UsageError if clients would reject the certificate.
 */
export function readUserCertificate(
  { tlsCert, tlsKey, port }: BootFlags,
  cwd: string,
): ProxyTlsOptions | undefined {
  if (tlsCert === undefined || tlsKey === undefined) return undefined;
  const cert = readOptionFile('--tls-cert', tlsCert, cwd);
  const key = readOptionFile('--tls-key', tlsKey, cwd);
  const options = { cert, key, ca: cert, ...legacyCipherOptions([cert]) };
  const pairProblem = checkKeyPair(cert, key) ?? findContextProblem(options);
  if (pairProblem !== undefined)
    throw new UsageError(`--tls-cert ${tlsCert} --tls-key ${tlsKey}: ${pairProblem}`);
  const leaf = new X509Certificate(certificateBlocks(cert)[0] ?? '');
  const hostName = findLoopbackName(leaf);
  // Require a certificate for a loopback name, except with `--port`, where the tests choose the host name.
  const hasUsableName = hostName !== undefined || port !== undefined;
  const problem = findValidityProblem(leaf) ?? (hasUsableName ? undefined : describeNames(leaf));
  if (problem !== undefined) throw new UsageError(`--tls-cert ${tlsCert}: ${problem}`);
  return { ...options, ...(hostName !== undefined && { hostName }) };
}

function readOptionFile(option: string, file: string, cwd: string): string {
  try {
    return readPemFile(resolve(cwd, file));
  } catch (error) {
    throw new UsageError(`${option} ${file}: ${errorMessage(error)}. Specify a readable PEM file`);
  }
}

function findContextProblem(options: ProxyTlsOptions): string | undefined {
  try {
    createSecureContext(options);
    return undefined;
  } catch (error) {
    return `${errorMessage(error)}. Create a new pair (openssl: -newkey rsa:2048 -sha256)`;
  }
}

/**
 * Returns `127.0.0.1` or `localhost` if the certificate is valid for that name. Like Go, this ignores the
 * certificate's common name.
 */
function findLoopbackName(certificate: X509Certificate): string | undefined {
  return (
    certificate.checkIP('127.0.0.1') ??
    (certificate.checkHost('localhost', { subject: 'never' }) && 'localhost')
  );
}

function findValidityProblem(certificate: X509Certificate): string | undefined {
  const { validFrom, validTo } = certificate;
  const now = systemClock.wallTime();
  if (Date.parse(validTo) < now) return `the certificate expired on ${validTo}. Issue a new one`;
  if (Date.parse(validFrom) > now)
    return `the certificate is not valid before ${validFrom}. Check the clock, or issue a new one`;
  // Node's `keyUsage` is the extended key usage, and is undefined if there is no restriction.
  const usages = (certificate.keyUsage as readonly string[] | undefined) ?? serverUsages;
  return usages.some((usage) => serverUsages.includes(usage))
    ? undefined
    : "the certificate's extended key usage lacks serverAuth. Specify the server's certificate, not a client's";
}

function describeNames({ subjectAltName = 'none' }: X509Certificate): string {
  return `the tests get endpoints on 127.0.0.1 or localhost, but the certificate is valid for neither (its alternative names: ${subjectAltName}). Issue one for IP:127.0.0.1. If your tests choose the server name themselves, add the port that they use, such as --port 2379`;
}
