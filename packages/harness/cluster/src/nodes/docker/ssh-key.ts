// The key pair that `corral ssh` logs in with. It is generated once per cluster and stored next to
// the plan. Node.js cannot export OpenSSH's key format, so this file encodes it. (PROTOCOL.key of
// OpenSSH; RFC 8709)
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const algorithm = 'ssh-ed25519';

/**
 * Returns the cluster's public key in authorized_keys format. `isNew` is true if this call
 * generated the key pair.
 */
export function ensureSshKey(clusterDir: string): {
  readonly publicKey: string;
  readonly isNew: boolean;
} {
  const sshDir = join(clusterDir, 'ssh');
  const path = join(sshDir, 'id_ed25519');
  if (existsSync(`${path}.pub`)) {
    return { publicKey: readFileSync(`${path}.pub`, 'utf8').trim(), isNew: false };
  }
  const { privateKeyPem, publicKey } = generateSshKey('corral');
  mkdirSync(sshDir, { recursive: true, mode: 0o700 });
  writeFileSync(path, privateKeyPem, { mode: 0o600 });
  // Write the public key last, so that its presence implies that both files exist.
  writeFileSync(`${path}.pub`, `${publicKey}\n`, { mode: 0o644 });
  return { publicKey, isNew: true };
}

/** Generates an Ed25519 key pair in OpenSSH's format. The private key has no passphrase. */
export function generateSshKey(comment: string): {
  readonly privateKeyPem: string;
  readonly publicKey: string;
} {
  const jwk = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' });
  const publicBytes = Buffer.from(jwk.x ?? '', 'base64url');
  const seed = Buffer.from(jwk.d ?? '', 'base64url');
  const publicBlob = Buffer.concat([encodeString(algorithm), encodeString(publicBytes)]);
  const checkBytes = randomBytes(4);
  const privateSection = Buffer.concat([
    checkBytes,
    checkBytes,
    publicBlob,
    encodeString(Buffer.concat([seed, publicBytes])),
    encodeString(comment),
  ]);
  const padding = Buffer.from(
    Array.from({ length: (8 - (privateSection.length % 8)) % 8 }, (_, i) => i + 1),
  );
  const body = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    encodeString('none'),
    encodeString('none'),
    encodeString(''),
    encodeUint32(1),
    encodeString(publicBlob),
    encodeString(Buffer.concat([privateSection, padding])),
  ]);
  const lines = body.toString('base64').match(/.{1,70}/g) ?? [];
  const [header, footer] = ['BEGIN', 'END'].map(
    (marker) => `-----${marker} OPENSSH PRIVATE KEY-----`,
  );
  return {
    privateKeyPem: [header, ...lines, footer, ''].join('\n'),
    publicKey: `${algorithm} ${publicBlob.toString('base64')} ${comment}`,
  };
}

function encodeString(value: string | Buffer): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([encodeUint32(bytes.length), bytes]);
}

function encodeUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
