// Tests of the command line.
import { readFileSync } from 'node:fs';
import { createTestAuthority } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { helpText, readServiceConfig } from '../src/config.js';
import { makeTestDir } from './support/fixture.js';

const parseOrError = (line: string, environment: Record<string, string> = {}): unknown => {
  try {
    return readServiceConfig(line.split(' ').filter(Boolean), environment);
  } catch (error) {
    return String(error);
  }
};

it('defaults to port 8087 and an embedded store', () => {
  expect(parseOrError('')).toEqual({
    listen: { host: '0.0.0.0', port: 8087 },
    plain: undefined,
    etcd: undefined,
    host: undefined,
    dataDir: 'discovery.data',
    tokens: [],
    strict: false,
    tls: undefined,
  });
});

it('prefers a flag to its environment variable', () => {
  const environment = { DISC_ADDR: ':1', DISC_ETCD: 'http://e:1', DISC_HOST: 'http://h' };

  expect(parseOrError('', environment)).toMatchObject({ listen: { port: 1 }, etcd: 'http://e:1' });
  expect(
    parseOrError('-a [::1]:2 -e https://e:2 -h https://d.example/pre', environment),
  ).toMatchObject({
    listen: { host: '::1', port: 2 },
    etcd: 'https://e:2',
    host: 'https://d.example/pre',
  });
});

it('accepts several named tokens', () => {
  expect(parseOrError('--token a_B-1=3 --token x=5')).toMatchObject({
    tokens: [
      { name: 'a_B-1', size: 3 },
      { name: 'x', size: 5 },
    ],
  });
});

it.each([
  ['--addr 8087', 'is not HOST:PORT'],
  ['--addr :65536', 'is not HOST:PORT'],
  ['--etcd nonsense', 'Invalid url given'],
  ['--etcd ftp://x', 'neither http nor https'],
  ['--etcd http://x/y', 'Expected url without path (/y)'],
  ['--etcd http://x?y', 'Expected url without query (?y)'],
  ['--host http://x#y', 'Expected url without fragment (#y)'],
  ['--token new=3', 'cannot be new, health or metrics'],
  ['--token a/b=3', 'is not NAME=SIZE'],
  ['--token a=0', 'is not NAME=SIZE'],
  ['--strict-compat --token short=3', 'is not NAME=SIZE'],
  ['--cert-file x', 'must be used together'],
  ['--plain-addr :80', 'requires TLS on --addr'],
  ['--cert-file /none --key-file /none', 'cannot read /none'],
  ['--bogus', '--bogus'],
])('rejects %s', (line, message) => {
  expect(parseOrError(line)).toContain(message);
  expect(parseOrError(line)).toContain('See discovery-service --help');
});

it('returns no configuration for --help', () => {
  expect(parseOrError('--help')).toBeUndefined();
});

it('lists each flag in the help, with its short form and placeholder', () => {
  expect(helpText).toContain('\n  --addr, -a HOST:PORT    address to listen on');
  expect(helpText).toContain('\n  --strict-compat         behave like');
});

it.each([
  ['--addr :1 --addr :2 --addr :65535', { listen: { port: 65_535 } }],
  ['--data-dir d', { dataDir: 'd' }],
  ['--token a=1', { tokens: [{ name: 'a', size: 1 }] }],
  ['--etcd= --host=', { etcd: undefined, host: undefined }],
])('accepts %s', (line, config) => {
  expect(parseOrError(line)).toMatchObject(config);
});

it('reads the certificate, and only accepts the matching key', () => {
  const authority = createTestAuthority(makeTestDir());
  const { cert, key } = authority.issue('discovery');

  expect(
    parseOrError('--plain-addr :80', { DISC_CERT_FILE: cert, DISC_KEY_FILE: key }),
  ).toMatchObject({
    plain: { port: 80 },
    tls: { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') },
  });
  expect(parseOrError('', { DISC_CERT_FILE: cert, DISC_KEY_FILE: authority.key })).toContain(
    `cannot serve TLS with ${cert} and ${authority.key}`,
  );
});
