// JSON Web Tokens in etcd's format (RFC 7519; etcd's auth/jwt.go). They are stateless, so any member
// that has the key accepts them.
import {
  constants,
  createHmac,
  createPrivateKey,
  createPublicKey,
  sign,
  timingSafeEqual,
  verify,
} from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { CodedError, errorMessage, readLimitedSync } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Requester } from '@corral/mvcc';
import type { JwtOptions } from '../../../config/auth-token.js';

export class WebTokenError extends CodedError<'E_AUTH_TOKEN_KEY'> {}

type Signer = {
  /** Undefined if there is no private key. */
  readonly sign: ((text: string) => Buffer) | undefined;
  readonly verify: (text: string, signature: Buffer) => boolean;
};

export class JwtProvider {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #encodedHeader: string;
  readonly #signer: Signer;

  /** Reads the key files. Throws `WebTokenError` if they are unusable. */
  constructor(options: JwtOptions, clock: Clock) {
    this.#clock = clock;
    this.#ttlMs = options.ttlMs;
    this.#encodedHeader = encode({ alg: options.signMethod, typ: 'JWT' });
    this.#signer = createSigner(options);
  }

  /** Throws a `GrpcError` if only a public key is configured. */
  issue({ name, revision }: Requester): string {
    if (this.#signer.sign === undefined) {
      const reason = 'auth: token signing attempted with verify-only key';
      throw new GrpcError(grpcStatus.unknown, reason);
    }
    const exp = Math.floor((this.#clock.wallTime() + this.#ttlMs) / 1000);
    const text = `${this.#encodedHeader}.${encode({ exp, revision, username: name })}`;
    return `${text}.${this.#signer.sign(text).toString('base64url')}`;
  }

  /** Verifies a token. Returns its user and the auth revision at login, or undefined if the token is invalid. */
  verify(token: string): Requester | undefined {
    const [header = '', claims = '', signature, ...rest] = token.split('.');
    if (signature === undefined || rest.length > 0) return undefined;
    const { alg } = decode(header);
    if (alg !== decode(this.#encodedHeader)['alg']) return undefined;
    if (!this.#signer.verify(`${header}.${claims}`, Buffer.from(signature, 'base64url'))) {
      return undefined;
    }
    const { username, revision, exp, nbf } = decode(claims);
    const nowSeconds = this.#clock.wallTime() / 1000;
    if (typeof exp === 'number' && nowSeconds >= exp) return undefined;
    if (typeof nbf === 'number' && nowSeconds < nbf) return undefined;
    if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
    return { name: username, revision };
  }
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

function decode(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString());
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

function createSigner(options: JwtOptions): Signer {
  const { signMethod, privateKey, publicKey } = options;
  const hash = `sha${signMethod.slice(2)}`;
  if (signMethod.startsWith('HS')) {
    const secret = readKey('priv-key', privateKey ?? '', (bytes) => bytes);
    if (secret.length === 0) throw keyError(`${privateKey} is empty, so anyone could sign tokens`);
    const mac = (text: string): Buffer => createHmac(hash, secret).update(text).digest();
    const verifyMac = (text: string, signature: Buffer): boolean => {
      const expected = mac(text);
      return expected.length === signature.length && timingSafeEqual(expected, signature);
    };
    return { sign: mac, verify: verifyMac };
  }
  const signingKey = privateKey && readKey('priv-key', privateKey, (pem) => createPrivateKey(pem));
  const configuredPublicKey =
    publicKey && readKey('pub-key', publicKey, (pem) => createPublicKey(pem));
  const verificationKey = signingKey
    ? createPublicKey(signingKey)
    : (configuredPublicKey as KeyObject);
  if (configuredPublicKey && !configuredPublicKey.equals(verificationKey))
    throw keyError('auth: public and private keys do not match');
  checkKeyType(signMethod, verificationKey);
  if (signMethod === 'EdDSA') {
    // Ed25519 has a built-in hash, so no algorithm is passed.
    return {
      sign: signingKey ? (text) => sign(null, Buffer.from(text), signingKey) : undefined,
      verify: (text, signature) => verify(null, Buffer.from(text), verificationKey, signature),
    };
  }
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING };
  const formatOptions = {
    ...(signMethod.startsWith('PS') ? pss : {}),
    ...(signMethod.startsWith('ES') ? { dsaEncoding: 'ieee-p1363' as const } : {}),
  };
  const saltLength = {
    sign: constants.RSA_PSS_SALTLEN_DIGEST,
    check: constants.RSA_PSS_SALTLEN_AUTO,
  };
  return {
    sign: signingKey
      ? (text) =>
          sign(hash, Buffer.from(text), {
            key: signingKey,
            ...formatOptions,
            saltLength: saltLength.sign,
          })
      : undefined,
    verify: (text, signature) =>
      verify(
        hash,
        Buffer.from(text),
        { key: verificationKey, ...formatOptions, saltLength: saltLength.check },
        signature,
      ),
  };
}

const curves: Readonly<Record<string, string>> = {
  ES256: 'prime256v1',
  ES384: 'secp384r1',
  ES512: 'secp521r1',
};

function checkKeyType(signMethod: string, key: KeyObject): void {
  if (signMethod === 'EdDSA') {
    if (key.asymmetricKeyType === 'ed25519') return;
    throw keyError('sign-method=EdDSA needs an Ed25519 key');
  }
  const curve = curves[signMethod];
  const isSuitable =
    curve === undefined
      ? key.asymmetricKeyType === 'rsa'
      : key.asymmetricKeyDetails?.namedCurve === curve;
  if (isSuitable) return;
  const requiredKey = curve === undefined ? 'an RSA key' : `a key on the curve ${curve}`;
  throw keyError(`sign-method=${signMethod} needs ${requiredKey}`);
}

const keyBytesMax = 1024 * 1024;

function readKey<Key>(option: string, path: string, parse: (bytes: Buffer) => Key): Key {
  try {
    return parse(readLimitedSync(path, keyBytesMax));
  } catch (error) {
    throw keyError(`cannot read a key from ${option}=${path}: ${errorMessage(error)}`);
  }
}

function keyError(reason: string): WebTokenError {
  return new WebTokenError('E_AUTH_TOKEN_KEY', `cannot use the keys of -auth-token: ${reason}`);
}
