// Loads the CAs that Go programs trust but Node by default does not: SSL_CERT_FILE, SSL_CERT_DIR
// and the system's bundle (Go's crypto/x509, root_linux.go).
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { readPemFile } from './pem.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/**
 * Returns the PEM certificates to pass to Node as `ca`. Unreadable files are skipped.
 *
 * As in Go, SSL_CERT_FILE replaces the system's bundle, and SSL_CERT_DIR (colon-separated) replaces
 * the system's certificate directory. The bundle and that directory hold the same certificates, so
 * the bundle is read unless both variables are set. Node's built-in list is added only if the
 * bundle is not read, because each certificate slows down the creation of TLS contexts.
 */
export function trustedCertificates(
  environment: Readonly<Record<string, string | undefined>>,
): string[] {
  const file = environment['SSL_CERT_FILE'] ?? '';
  const directories = (environment['SSL_CERT_DIR'] ?? '').split(':').filter((dir) => dir !== '');
  const fileCerts = file === '' ? undefined : readOrUndefined(file);
  const systemCerts = file === '' || directories.length === 0 ? readSystemBundle() : undefined;
  const pemTexts = new Set([fileCerts, systemCerts, ...directories.flatMap(readDirectory)]);
  const roots = systemCerts === undefined ? rootCertificates : [];
  return [...[...pemTexts].filter((text) => text !== undefined), ...roots];
}

function readSystemBundle(): string | undefined {
  for (const path of systemBundles) {
    const text = readOrUndefined(path);
    if (text !== undefined) return text;
  }
  return undefined;
}

function readDirectory(directory: string): string[] {
  return (tryOrUndefined(() => readdirSync(directory)) ?? [])
    .map((name) => readOrUndefined(join(directory, name)) ?? '')
    .filter((text) => text.includes('BEGIN CERTIFICATE'));
}

function readOrUndefined(path: string): string | undefined {
  return tryOrUndefined(() => readPemFile(path));
}
