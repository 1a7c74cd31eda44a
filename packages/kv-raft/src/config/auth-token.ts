// Parses `--auth-token`, which selects either simple tokens (stored by the members) or
// self-contained JSON Web Tokens.
import { nearestName, parseGoDuration } from '@corral/kit';
import { Refused } from '@corral/server-kit';

export const signMethods = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'HS256',
  'HS384',
  'HS512',
] as const;

export type WebTokenOptions = {
  readonly signMethod: string;
  /** Paths of the key files. With only a public key, tokens can be verified but not issued. */
  readonly publicKey: string | undefined;
  readonly privateKey: string | undefined;
  readonly ttlMs: number;
  /** Unknown options, which etcd ignores rather than rejects. */
  readonly unknown: readonly string[];
};

const known = ['sign-method', 'pub-key', 'priv-key', 'ttl'];
const defaultTtl = '5m';

/** Returns undefined for simple tokens. Throws `Refused` if the value is invalid. */
export function readAuthToken(text: string): WebTokenOptions | undefined {
  const [kind, ...words] = text.split(',');
  if (kind === 'simple' || kind === '') return undefined;
  const refuse = (why: string): Refused =>
    new Refused(1, `-auth-token=${text} cannot be used: ${why}`);
  if (kind !== 'jwt') throw refuse(`unknown token type "${kind ?? ''}". Use simple or jwt`);
  const options = new Map<string, string>();
  for (const word of words) {
    const [, name, value] = /^([^=]+)=([^=]*)$/.exec(word) ?? [];
    if (name === undefined || value === undefined) throw refuse(`"${word}" is not NAME=VALUE`);
    if (options.has(name)) throw refuse(`${name} is specified twice`);
    options.set(name, value);
  }
  const method = options.get('sign-method') ?? '';
  if (!signMethods.some((one) => one === method)) {
    const near = nearestName(method, signMethods);
    const hint = near === undefined ? signMethods.join(', ') : near;
    throw refuse(`unknown sign-method "${method}". Use ${hint}`);
  }
  const ttl = options.get('ttl') ?? defaultTtl;
  const ttlMs = parseGoDuration(ttl);
  if (ttlMs === undefined || ttlMs <= 0)
    throw refuse(`ttl "${ttl}" is not a duration. Use a value such as 10m`);
  const fileOf = (name: string): string | undefined => options.get(name) || undefined;
  const [publicKey, privateKey] = [fileOf('pub-key'), fileOf('priv-key')];
  if (privateKey === undefined && (publicKey === undefined || method.startsWith('HS'))) {
    throw refuse('the key is missing. Specify it with priv-key=FILE');
  }
  const unknown = [...options.keys()].filter((name) => !known.includes(name));
  return { signMethod: method, publicKey, privateKey, ttlMs, unknown };
}
