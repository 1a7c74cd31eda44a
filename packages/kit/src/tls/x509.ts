// Encodes and signs X.509 certificates. Node can read X.509 but not write it, so the few DER
// structures that are needed are built here (RFC 5280).
import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { isIP } from 'node:net';

/** The subject or the issuer of a certificate. */
type Identity = {
  readonly name: string;
  readonly organizations?: readonly string[];
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
};

export type KeyPurpose = keyof typeof keyPurposeIds;
export type SignatureDigest = keyof typeof signatureAlgorithmIds;

export type CertificateTemplate = {
  readonly subject: Identity;
  /** A certificate whose issuer is its subject is a CA. */
  readonly issuer: Identity;
  /** Epoch milliseconds. */
  readonly now: number;
  /** The certificate is valid from one day before `now` until `days` after it. */
  readonly days: number;
  /** The subject's host names and IP addresses. */
  readonly hosts?: readonly string[];
  readonly purposes?: readonly KeyPurpose[];
  readonly digest?: SignatureDigest;
};

const keyPurposeIds = {
  serverAuth: [1, 3, 6, 1, 5, 5, 7, 3, 1],
  clientAuth: [1, 3, 6, 1, 5, 5, 7, 3, 2],
};
/** ECDSA with each digest. */
const signatureAlgorithmIds = {
  sha1: [1, 2, 840, 10045, 4, 1],
  sha256: [1, 2, 840, 10045, 4, 3, 2],
};

export function createIdentity(name: string): Identity {
  return { name, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) };
}

/** Returns the key in PEM format. */
export function exportPrivateKey({ privateKey }: Identity): string {
  return privateKey.export({ type: 'pkcs8', format: 'pem' });
}

/** Returns the certificate in PEM format. */
export function buildCertificate(template: CertificateTemplate): string {
  const { subject, issuer, now, days, digest = 'sha256' } = template;
  const dayMs = 86_400_000;
  const spki = subject.publicKey.export({ type: 'spki', format: 'der' });
  const algorithm = sequence(objectId(signatureAlgorithmIds[digest]));
  const serial = randomBytes(16);
  serial[0] = ((serial[0] ?? 0) & 0x7f) | 0x40;
  const body = sequence(
    tagged(0, integer(Buffer.from([2]))),
    integer(serial),
    algorithm,
    distinguishedName(issuer),
    sequence(encodeTime(now - dayMs), encodeTime(now + days * dayMs)),
    distinguishedName(subject),
    spki,
    tagged(3, sequence(...buildExtensions(template))),
  );
  const signature = sign(digest, body, issuer.privateKey);
  const der = sequence(body, algorithm, bitString(signature));
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
}

function buildExtensions(template: CertificateTemplate): Buffer[] {
  const { subject, issuer, hosts = [], purposes = [] } = template;
  const isCa = subject === issuer;
  // Encode the key usage as a DER bit string. The first byte is the number of unused bits. The second sets
  // digitalSignature (0x80) for TLS, and keyCertSign and cRLSign (0x06) for a CA.
  const keyUsage = [isCa ? 1 : 7, (purposes.length > 0 ? 0x80 : 0) | (isCa ? 0x06 : 0)];
  const purposeIds = sequence(...purposes.map((purpose) => objectId(keyPurposeIds[purpose])));
  const names = sequence(...hosts.map(encodeAltName));
  return [
    extension([2, 5, 29, 19], true, isCa ? sequence(der(0x01, Buffer.from([0xff]))) : sequence()),
    extension([2, 5, 29, 15], true, der(0x03, Buffer.from(keyUsage))),
    extension([2, 5, 29, 14], false, der(0x04, keyId(subject.publicKey))),
    extension([2, 5, 29, 35], false, sequence(der(0x80, keyId(issuer.publicKey)))),
    ...(purposes.length > 0 ? [extension([2, 5, 29, 37], false, purposeIds)] : []),
    ...(hosts.length > 0 ? [extension([2, 5, 29, 17], false, names)] : []),
  ];
}

function encodeAltName(host: string): Buffer {
  const version = isIP(host);
  if (version === 0) return der(0x82, Buffer.from(host, 'ascii'));
  if (version === 4) return der(0x87, Buffer.from(host.split('.').map(Number)));
  const [head = [], tail = []] = host
    .split('::')
    .map((part) => part.split(':').flatMap((group) => (group === '' ? [] : [parseInt(group, 16)])));
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => 0);
  const groups = [...head, ...zeros, ...tail];
  return der(0x87, Buffer.from(groups.flatMap((group) => [group >> 8, group & 0xff])));
}

function extension(id: readonly number[], critical: boolean, value: Buffer): Buffer {
  const flag = critical ? [der(0x01, Buffer.from([0xff]))] : [];
  return sequence(objectId(id), ...flag, der(0x04, value));
}

function keyId(publicKey: KeyObject): Buffer {
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha1').update(spki).digest();
}

function distinguishedName({ name, organizations = [] }: Identity): Buffer {
  const attribute = (type: number, value: string): Buffer =>
    der(0x31, sequence(objectId([2, 5, 4, type]), der(0x0c, Buffer.from(value))));
  return sequence(attribute(3, name), ...organizations.map((value) => attribute(10, value)));
}

/** RFC 5280 requires UTCTime before the year 2050, and LibreSSL enforces that. */
function encodeTime(epochMs: number): Buffer {
  const text = new Date(epochMs).toISOString().replace(/[-:T]|\.\d+/g, '');
  return text < '2050' ? der(0x17, Buffer.from(text.slice(2))) : der(0x18, Buffer.from(text));
}

function sequence(...parts: readonly Uint8Array[]): Buffer {
  return der(0x30, Buffer.concat(parts));
}

function tagged(tag: number, content: Buffer): Buffer {
  return der(0xa0 | tag, content);
}

function integer(bytes: Buffer): Buffer {
  return der(0x02, bytes);
}

function bitString(bytes: Buffer): Buffer {
  return der(0x03, Buffer.concat([Buffer.from([0]), bytes]));
}

function objectId(numbers: readonly number[]): Buffer {
  const [first = 0, second = 0, ...rest] = numbers;
  const bytes = [first * 40 + second];
  for (const number of rest) {
    const groups = [number & 0x7f];
    for (let remaining = number >>> 7; remaining > 0; remaining >>>= 7)
      groups.unshift((remaining & 0x7f) | 0x80);
    bytes.push(...groups);
  }
  return der(0x06, Buffer.from(bytes));
}

function der(tag: number, content: Uint8Array): Buffer {
  const { length } = content;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}
