// Generates random, mostly plausible requests that Corral and etcd should handle identically. It
// varies the method, path, parameters, encoding, size and headers.
// It avoids membership changes, TTLs that would expire during the run, and the known differences:
// ";" as a separator, TTLs beyond 64 bits, and names that differ only in invalid UTF-8.
import type { Prng } from '@corral/kit';
import type { RawRequest } from '../support/api/exchange.js';
import { formType } from '../support/api/exchange.js';

const methods = ['GET', 'PUT', 'POST', 'DELETE', 'HEAD'] as const;
const rareMethods = ['PATCH', 'OPTIONS', 'TRACE', 'PROPFIND', 'PURGE', 'SEARCH'] as const;
const keyNames = [
  'a',
  'b',
  'c',
  'd',
  'e',
  '_h',
  '_',
  'A',
  '0',
  '00000000000000000007',
  'a.b',
  '...',
  '-',
  '__proto__',
  'constructor',
  'toString',
  'length',
  'nodes',
  'keys',
  'v2',
  '%C3%A9',
  '%F0%9F%98%80',
  '%ff',
  '%20',
  '%2F',
  '%25',
  '%3Cb%3E',
  'a+b',
  "!$&'()*,=:@",
  '%00',
];
const oddSegments = ['', '.', '..', '%2e%2e', '..%2f', '%', '%zz', '%2', '[x]', '{y}', '|', '~'];
const otherPaths = [
  '/',
  '/v2',
  '/v2/',
  '/v2/keysx',
  '/V2/keys/a',
  '/version',
  '/version/',
  '/health',
  '/v2/machines',
  '/v2/members',
  '/v2/members/',
  '/v2/members/x',
  '/v2/members/leader',
  '/v2/members/1234',
  '/v2/stats/self',
  '/v2/stats/store',
  '/v2/stats/leader',
  '/v2/stats',
  '/v2/leader',
  '/config/local/log',
  '/metrics',
  '/debug/vars',
  '/debug/pprof/',
  '/favicon.ico',
];
const parameters: Readonly<Record<string, readonly string[]>> = {
  value: ['', '1', '2', 'x', 'a+b', '%C3%A9', '%ff', '%3C%26%3E', '%22%5C', '%zz', '=', '{"a":1}'],
  ttl: ['', '1000', '5000', '7000000000', 'x', '-1', '1.5', '18446744073709551616', '+1', '%20'],
  dir: ['true', 'false', '1', '', 'x', 'T'],
  prevValue: ['1', '2', 'x', '', '%ff', 'a+b', '%zz'],
  prevIndex: ['0', '1', '7', '', '-1', 'x', '00012', '18446744073709551615', '99999999'],
  prevExist: ['true', 'false', '', 'x', '0', 'T'],
  refresh: ['true', 'false', '', 'x'],
  recursive: ['true', 'false', '', 'x', 't', '1'],
  sorted: ['true', 'false', '', 'tRue'],
  quorum: ['true', 'false', '', 'x'],
  wait: ['true', 'false', '', 'x'],
  waitIndex: ['0', '1', '5', '', '-1', 'x', '18446744073709551615', '18446744073709551616'],
  stream: ['true', 'false', '', 'x'],
  noValueOnSuccess: ['true', 'false', 'x'],
  __proto__: ['1'],
  constructor: [''],
  Value: ['1'],
  '%zz': ['1'],
};
const parameterNames = Object.keys(parameters).concat('__proto__');
const contentTypes = [
  'text/plain',
  'application/json',
  'multipart/form-data',
  'multipart/form-data; boundary=x',
  'application/x-www-form-urlencoded; charset=utf-8',
  'APPLICATION/X-WWW-FORM-URLENCODED',
  '',
  ';',
  '/',
  'a/',
  'a/b/c',
  'a b',
  'a/b; c',
  'a/b; c=d; c=e',
  'a/b;;',
  '"x"',
  'a/b; c="d',
];
const headers: readonly (readonly [string, string])[] = [
  ['Accept', 'text/html'],
  ['Accept-Encoding', 'gzip'],
  ['Origin', 'http://elsewhere.example'],
  ['Range', 'bytes=0-1'],
  ['If-None-Match', '*'],
  ['Expect', '100-continue'],
  ['X-HTTP-Method-Override', 'DELETE'],
  ['Cookie', 'a=b; c=d'],
  ['User-Agent', '\u00e9\u00ff'],
  ['Authorization', 'Basic !!'],
  ['TE', 'trailers'],
  ['Upgrade', 'websocket'],
  ['X-Long', 'x'.repeat(60_000)],
];

/**
 * Returns DELETE requests for all keys that random requests may have created. `listedKeys` are the
 * keys in a listing of the store.
 */
export function cleanupRequests(listedKeys: readonly string[]): readonly RawRequest[] {
  const paths = [
    ...keyNames.slice().sort(),
    ...listedKeys.filter((key) => /^\/\d+$/.test(key)).sort(),
  ];
  return paths.map((name) => ({
    method: 'DELETE',
    path: `/v2/keys/${name.replace(/^\//, '')}?recursive=true`,
  }));
}

/** Generates one request. `index` is a recent store index, for use in `prevIndex` conditions. */
export function randomRequest(prng: Prng, index: number): RawRequest {
  const method = prng.below(25) === 0 ? pick(prng, rareMethods) : pick(prng, methods);
  const query = prng.below(3) === 0 ? '' : `?${randomPairs(prng, index)}`;
  const path = (prng.below(12) === 0 ? pick(prng, otherPaths) : randomKey(prng)) + query;
  const requestHeaders: Record<string, string> = {};
  for (let i = prng.below(8) - 5; i > 0; i -= 1) {
    const [name, value] = pick(prng, headers);
    requestHeaders[name] = value;
  }
  if (prng.below(3) === 0) return { method, path, headers: requestHeaders };
  if (prng.below(10) > 0)
    requestHeaders['Content-Type'] = prng.below(6) ? formType : pick(prng, contentTypes);
  return { method, path, headers: requestHeaders, body: randomBody(prng, index) };
}

function randomKey(prng: Prng): string {
  const prefix =
    prng.below(60) === 0 ? pick(prng, ['//v2/keys', '/v2//keys', '/x/../v2/keys']) : '/v2/keys';
  const segments = Array.from({ length: prng.below(4) }, () =>
    prng.below(25) === 0
      ? pick(prng, oddSegments)
      : pick(prng, keyNames.slice(0, prng.below(2) ? 5 : undefined)),
  );
  const slash = prng.below(10) === 0 ? '/' : '';
  return [prefix, ...segments].join('/') + slash;
}

function randomPairs(prng: Prng, index: number): string {
  const pairs = Array.from({ length: prng.below(4) }, () => {
    const name = pick(prng, prng.below(3) === 0 ? ['value', 'recursive', 'dir'] : parameterNames);
    if (name === 'prevIndex' && prng.below(3) === 0) return `prevIndex=${index - prng.below(5)}`;
    const values = Object.hasOwn(parameters, name) ? (parameters[name] ?? []) : ['x'];
    // The first two values of each parameter are the plausible ones.
    const value = pick(prng, prng.below(4) === 0 ? values : values.slice(0, 2));
    return prng.below(50) === 0 ? name : `${name}=${value}`;
  });
  return pairs.join(prng.below(20) === 0 ? '&&' : '&');
}

function randomBody(prng: Prng, index: number): string {
  if (prng.below(400) === 0) return `value=${'v'.repeat(prng.below(100_000))}`;
  const kind = prng.below(40);
  if (kind === 1) return Array.from({ length: 200 }, () => randomPairs(prng, index)).join('&');
  if (kind === 2) return '{"peerURLs":["ftp://127.0.0.1:1"]}';
  if (kind === 3) return '{"Level":"INFO"}';
  if (kind === 4) return '';
  return randomPairs(prng, index);
}

function pick<T>(prng: Prng, choices: readonly T[]): T {
  const chosen = choices[prng.below(choices.length)];
  if (chosen === undefined) throw new Error('nothing to choose from');
  return chosen;
}
