// Parses the query and form parameters of a key request. They are validated in etcd's order, so
// that a request with several errors reports the same one (etcd 2.3, `parseKeyRequest` in
// etcdhttp/client.go).
import type { ApiError } from '../http/responses.js';

export type KeyMethod = 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';

export type KeyParams = {
  readonly value: string;
  /** The TTL in seconds, if one was given. */
  readonly ttl: number | undefined;
  readonly dir: boolean;
  readonly prevValue: string | undefined;
  readonly prevIndex: number;
  /**
   * The digits of `prevIndex`, set only if it is too large for a JavaScript number to hold exactly.
   * No real index is that large, but the error message must quote it correctly.
   */
  readonly prevIndexText: string | undefined;
  readonly prevExist: boolean | undefined;
  readonly refresh: boolean;
  readonly recursive: boolean;
  readonly sorted: boolean;
  readonly quorum: boolean;
  readonly wait: boolean;
  readonly waitIndex: number;
  readonly stream: boolean;
  readonly noValueOnSuccess: boolean;
};

export const keyParamNames: ReadonlySet<string> = new Set([
  'value',
  'ttl',
  'dir',
  'prevValue',
  'prevIndex',
  'prevExist',
  'refresh',
  'recursive',
  'sorted',
  'quorum',
  'wait',
  'waitIndex',
  'stream',
  'noValueOnSuccess',
]);

type KeyParamsResult =
  | { readonly ok: true; readonly params: KeyParams }
  | { readonly ok: false; readonly error: ApiError };

/**
 * The largest TTL in seconds. A larger one would overflow etcd's int64 of nanoseconds, and etcd
 * would then make the key permanent or expire it immediately.
 */
const ttlMax = 9_223_372_036n;
const uint64Max = 18_446_744_073_709_551_615n;

class ParamError extends Error {
  readonly error: ApiError;

  constructor(code: number, cause: string) {
    super(cause);
    this.error = { code, cause, index: 0 };
  }
}

/** Form values take precedence over query values. */
export function parseKeyParams(
  method: KeyMethod,
  query: ReadonlyMap<string, string>,
  form: ReadonlyMap<string, string>,
): KeyParamsResult {
  const get = (name: string): string | undefined => form.get(name) ?? query.get(name);
  try {
    return { ok: true, params: parseOrThrow(method, get) };
  } catch (error) {
    if (error instanceof ParamError) return { ok: false, error: error.error };
    throw error;
  }
}

function parseOrThrow(method: KeyMethod, get: (name: string) => string | undefined): KeyParams {
  const prevIndex = indexParam(get, 'prevIndex');
  const waitIndex = indexParam(get, 'waitIndex');
  const recursive = booleanParam(get, 'recursive');
  const sorted = booleanParam(get, 'sorted');
  const wait = booleanParam(get, 'wait');
  const dir = booleanParam(get, 'dir');
  const quorum = booleanParam(get, 'quorum');
  const stream = booleanParam(get, 'stream');
  if (wait && method !== 'GET')
    throw new ParamError(209, '"wait" can only be used with GET requests');
  const prevValue = get('prevValue');
  if (prevValue === '') throw new ParamError(201, '"prevValue" cannot be empty');
  const noValueOnSuccess = booleanParam(get, 'noValueOnSuccess');
  const ttl = parseTtl(get('ttl'));
  const prevExist = optionalBooleanParam(get, 'prevExist');
  const refresh = optionalBooleanParam(get, 'refresh') === true;
  const value = get('value') ?? '';
  if (refresh && value !== '') throw new ParamError(211, 'A value was provided on a refresh');
  if (refresh && ttl === undefined) throw new ParamError(212, 'No TTL value set');
  return {
    value,
    ttl,
    dir,
    prevValue,
    prevIndex,
    prevIndexText: Number.isSafeInteger(prevIndex)
      ? undefined
      : parseUint64(get('prevIndex') ?? '')?.toString(),
    prevExist,
    refresh,
    recursive,
    sorted,
    quorum,
    wait,
    waitIndex,
    stream,
    noValueOnSuccess,
  };
}

function indexParam(get: (name: string) => string | undefined, name: string): number {
  const text = get(name);
  if (text === undefined) return 0;
  const value = parseUint64(text);
  if (value === undefined) throw new ParamError(203, `invalid value for "${name}"`);
  return Number(value);
}

function booleanParam(get: (name: string) => string | undefined, name: string): boolean {
  const text = get(name);
  if (text === undefined) return false;
  const value = parseGoBoolean(text);
  if (value === undefined) throw new ParamError(209, `invalid value for "${name}"`);
  return value;
}

function optionalBooleanParam(
  get: (name: string) => string | undefined,
  name: string,
): boolean | undefined {
  const text = get(name);
  if (text === undefined) return undefined;
  const value = parseGoBoolean(text);
  if (value === undefined) throw new ParamError(209, `invalid value for ${name}`);
  return value;
}

function parseTtl(text: string | undefined): number | undefined {
  if (text === undefined || text === '') return undefined;
  const value = parseUint64(text);
  if (value === undefined || value > ttlMax) throw new ParamError(202, 'invalid value for "ttl"');
  return Number(value);
}

function parseUint64(text: string): bigint | undefined {
  // Ignore leading zeros. More than 20 significant digits always exceed 2^64.
  const digits = /^0*(\d{1,20})$/.exec(text)?.[1];
  if (digits === undefined) return undefined;
  const value = BigInt(digits);
  return value <= uint64Max ? value : undefined;
}

function parseGoBoolean(text: string): boolean | undefined {
  switch (text) {
    case '1':
    case 't':
    case 'T':
    case 'TRUE':
    case 'true':
    case 'True':
      return true;
    case '0':
    case 'f':
    case 'F':
    case 'FALSE':
    case 'false':
    case 'False':
      return false;
    default:
      return undefined;
  }
}
