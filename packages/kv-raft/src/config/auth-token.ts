// Parses `--auth-token`, which selects the token type: simple tokens, which the members store, or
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

export type JwtOptions = {
  readonly signMethod: string;
  /** Paths of the key files. With only a public key, tokens can be verified but not issued. */
  readonly publicKey: string | undefined;
  readonly privateKey: string | undefined;
  readonly ttlMs: number;
  /** Names of unrecognized options. As in etcd, they are not an error. */
  readonly unknown: readonly string[];
};

const knownOptions = ['sign-method', 'pub-key', 'priv-key', 'ttl'];
const defaultTtl = '5m';

/**
 * Parses `--auth-token` into JWT options, or undefined if it selects simple tokens. Throws
 * `Refused` if the value is invalid.
 */
export function parseAuthTokenFlag(text: string): JwtOptions | undefined {
  const [kind, ...optionArgs] = text.split(',');
  if (kind === 'simple' || kind === '') return undefined;
  const invalidFlag = (reason: string): Refused =>
    new Refused(1, `-auth-token=${text} cannot be used: ${reason}`);
  if (kind !== 'jwt') throw invalidFlag(`unknown token type "${kind ?? ''}". Use simple or jwt`);
  const options = new Map<string, string>();
  for (const arg of optionArgs) {
    const [, name, value] = /^([^=]+)=([^=]*)$/.exec(arg) ?? [];
    if (name === undefined || value === undefined) throw invalidFlag(`"${arg}" is not NAME=VALUE`);
    if (options.has(name)) throw invalidFlag(`${name} is specified twice`);
    options.set(name, value);
  }
  const method = options.get('sign-method') ?? '';
  if (!signMethods.some((candidate) => candidate === method)) {
    const suggestion = nearestName(method, signMethods);
    const hint = suggestion === undefined ? signMethods.join(', ') : suggestion;
    throw invalidFlag(`unknown sign-method "${method}". Use ${hint}`);
  }
  const ttl = options.get('ttl') ?? defaultTtl;
  const ttlMs = parseGoDuration(ttl);
  if (ttlMs === undefined || ttlMs <= 0)
    throw invalidFlag(`ttl "${ttl}" is not a duration. Use a value such as 10m`);
  const keyFile = (name: string): string | undefined => options.get(name) || undefined;
  const [publicKey, privateKey] = [keyFile('pub-key'), keyFile('priv-key')];
  if (privateKey === undefined && (publicKey === undefined || method.startsWith('HS'))) {
    throw invalidFlag('the key is missing. Specify it with priv-key=FILE');
  }
  const unknown = [...options.keys()].filter((name) => !knownOptions.includes(name));
  return { signMethod: method, publicKey, privateKey, ttlMs, unknown };
}
