// Tests how the TLS flags are parsed, and which combinations conflict.
import { describe, expect, it } from 'vitest';
import type { TlsFileNames } from '@corral/kit';
import { readConfig } from '../../src/config/config.js';
import type { ServerConfig } from '../../src/config/config.js';

type Environment = Readonly<Record<string, string>>;

function parseConfig(args: readonly string[], environment: Environment = {}): ServerConfig {
  const result = readConfig(['-data-dir=/d', ...args], environment);
  if (result.kind === 'exit') throw new Error(`exit ${result.code}: ${result.stderr}`);
  return result.config;
}

function parseError(args: readonly string[]): [number, string] {
  const result = readConfig(args, {});
  if (result.kind === 'config') throw new Error('expected the configuration to be rejected');
  return [result.code, result.stderr];
}

const sides = [
  { side: 'client', prefix: '', variable: 'ETCD_', field: 'clientTls' },
  { side: 'peer', prefix: 'peer-', variable: 'ETCD_PEER_', field: 'peerTls' },
] as const;

describe.each(sides)('$side TLS flags', ({ side, prefix, variable, field }) => {
  const keyPairArgs = [`-${prefix}cert-file=/c`, `-${prefix}key-file=/k`];

  it('reads the file names from flags and from environment variables', () => {
    const fromFlags = parseConfig([
      ...keyPairArgs,
      `-${prefix}trusted-ca-file=/t`,
      `-${prefix}client-cert-auth`,
    ]);
    const fromVariables = parseConfig([], {
      [`${variable}CERT_FILE`]: '/c',
      [`${variable}KEY_FILE`]: '/k',
      [`${variable}TRUSTED_CA_FILE`]: '/t',
      [`${variable}CLIENT_CERT_AUTH`]: 'true',
    });

    const expected: TlsFileNames = {
      certFile: '/c',
      keyFile: '/k',
      caFiles: ['/t'],
      clientCertAuth: true,
    };
    expect(fromFlags[field]).toEqual(expected);
    expect(fromVariables[field]).toEqual(expected);
    expect(parseConfig([])[field]).toEqual({
      certFile: undefined,
      keyFile: undefined,
      caFiles: [],
      clientCertAuth: false,
    });
  });

  it('requires client certificates if ca-file is set, but not if only trusted-ca-file is', () => {
    const trusted = parseConfig([...keyPairArgs, `-${prefix}trusted-ca-file=/t`]);
    const deprecated = parseConfig([
      ...keyPairArgs,
      `-${prefix}ca-file=/o`,
      `-${prefix}trusted-ca-file=/t`,
    ]);

    expect(trusted[field]).toMatchObject({ caFiles: ['/t'], clientCertAuth: false });
    expect(deprecated[field]).toMatchObject({ caFiles: ['/o', '/t'], clientCertAuth: true });
  });

  it.each([
    [`-${prefix}cert-file=/c`, 'key: , cert: /c'],
    [`-${prefix}key-file=/k`, 'key: /k, cert: '],
  ])('exits with 1 if only %s is set', (arg, files) => {
    expect(parseError([arg])).toEqual([
      1,
      `KeyFile and CertFile must both be present[${files}]. Set both -${prefix}cert-file and ` +
        `-${prefix}key-file, or neither\n`,
    ]);
  });

  it('requires a certificate to listen on https', () => {
    const url = 'https://127.0.0.1:1';
    const args = [`-listen-${side}-urls=${url}`, '-advertise-client-urls=http://a:1'];

    expect(parseError(args)).toEqual([
      1,
      `cannot listen on TLS for ${url}: KeyFile and CertFile are not presented. Set ` +
        `-${prefix}cert-file and -${prefix}key-file, or use an http URL\n`,
    ]);
    expect(parseConfig([...args, ...keyPairArgs]).warnings).toEqual([]);
  });

  it('warns about client-cert-auth without a trusted CA file', () => {
    const baseArgs = [
      `-listen-${side}-urls=https://a:1`,
      '-advertise-client-urls=http://a:1',
      ...keyPairArgs,
    ];
    const args = [...baseArgs, `-${prefix}client-cert-auth`];

    const { warnings } = parseConfig(args);
    const warningsWithCa = parseConfig([...args, `-${prefix}trusted-ca-file=/ca`]).warnings;

    expect(warnings).toEqual([
      `-${prefix}client-cert-auth without -${prefix}trusted-ca-file accepts any certificate ` +
        'that is signed by a public CA. Specify your own CA file.',
    ]);
    expect([warningsWithCa, parseConfig(baseArgs).warnings]).toEqual([[], []]);
  });

  it('ignores certificates with a warning if the URL is http', () => {
    const args = [`-listen-${side}-urls=http://a:1`, '-advertise-client-urls=http://a:1'];

    const caArg = `-${prefix}trusted-ca-file=/ca`;
    const { warnings } = parseConfig([
      ...args,
      ...keyPairArgs,
      caArg,
      `-${prefix}client-cert-auth`,
    ]);

    expect(warnings).toEqual([
      `The scheme of ${side} url http://a:1 is http while ${side} key/cert files are presented. ` +
        `Ignored ${side} key/cert files.`,
      `The scheme of ${side} url http://a:1 is http while client cert auth ` +
        `(-${prefix}client-cert-auth) is enabled. Ignored client cert auth for this url.`,
    ]);
  });
});

it('does not warn about peer URLs on a proxy, which does not listen for peers', () => {
  const args = ['-proxy=on', '-peer-cert-file=/c', '-peer-key-file=/k'];

  expect(parseConfig(args).warnings).toEqual([]);
});
