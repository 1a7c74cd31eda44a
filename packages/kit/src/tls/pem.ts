// Reads and validates PEM certificates and keys that users supply, in any common text encoding.
// Also supports old certificates from the time of etcd 2, whose SHA-1 signatures Node rejects by
// default.
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { DEFAULT_CIPHERS } from 'node:tls';
import { errorMessage } from '../errors/errors.js';
import { readLimitedSync } from '../files/read-limited.js';
import { TextEncodingError, decodeText } from '../text/decode-text.js';

/** The size limit for a PEM file. For comparison, a system's CA bundle is a few hundred KiB. */
const pemBytesMax = 16 * 1024 * 1024;

/**
 * Reads a PEM file as text. A binary file is not an error here: the caller just finds no PEM blocks
 * in it. Throws `TooLargeError`, a system error, or `TextEncodingError` for UTF-16 without a
 * byte-order mark.
 */
export function readPemFile(file: string): string {
  const bytes = readLimitedSync(file, pemBytesMax);
  try {
    return decodeText(bytes);
  } catch (error) {
    // Unlike UTF-16, DER has no zero in its first two bytes.
    if (error instanceof TextEncodingError && error.details['byte'] !== 0)
      return bytes.toString('latin1');
    throw error;
  }
}

/** Extracts the certificates from a PEM text, including their BEGIN and END lines. */
export function certificateBlocks(text: string): readonly string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
}

/**
 * Explains why `key` cannot be used with the first certificate in `cert`, and how to fix that.
 * Returns undefined if they match.
 */
export function checkKeyPair(cert: string, key: string): string | undefined {
  const blocks = certificateBlocks(cert);
  if (blocks.length === 0) {
    return 'no PEM certificate found. Convert a DER certificate with "openssl x509 -inform der"';
  }
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(key)) {
    return 'no PEM private key found. Convert a DER key with "openssl pkey -inform der"';
  }
  if (/ENCRYPTED/.test(key)) {
    return 'the key is encrypted. Remove its password with: openssl pkey -in OLD -out NEW';
  }
  try {
    const privateKey = createPrivateKey(key);
    const [first, ...others] = blocks.map((block) => new X509Certificate(block));
    if (first?.checkPrivateKey(privateKey) !== false) return undefined;
    return others.some((certificate) => certificate.checkPrivateKey(privateKey))
      ? 'key values mismatch: the certificate for this key is not the first one in its ' +
          'file. Move it to the top'
      : 'key values mismatch: the key belongs to another certificate';
  } catch (error) {
    return `${errorMessage(error)}. Use an unencrypted PEM key and its matching certificate`;
  }
}

/** The DER-encoded OIDs of sha1WithRSAEncryption and ecdsa-with-SHA1. */
const sha1SignatureOids = ['2a864886f70d010105', '2a8648ce3d0401'];

/** Whether any certificate in a PEM text is signed with SHA-1, which Node rejects by default. */
export function hasSha1Signature(text: string): boolean {
  return certificateBlocks(text).some((block) => {
    try {
      const { raw, subject, issuer } = new X509Certificate(block);
      // Ignore root certificates, because TLS never verifies their signature.
      if (subject === issuer) return false;
      return sha1SignatureOids.some((id) => raw.includes(Buffer.from(id, 'hex')));
    } catch {
      // Ignore a damaged certificate here. It is rejected or skipped later, when it is used.
      return false;
    }
  });
}

/**
 * Returns TLS options that lower the security level if any of the user's certificates is signed
 * with SHA-1, because Go programs of etcd 2's era accepted those. Otherwise Node's default level
 * applies.
 */
export function legacyCipherOptions(pemTexts: readonly string[]): { readonly ciphers?: string } {
  return pemTexts.some(hasSha1Signature) ? { ciphers: `${DEFAULT_CIPHERS}:@SECLEVEL=0` } : {};
}
