// Tests the command lines that etcd 3.6 rejects because they would not do what they appear to.
import { describe, expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.js';
import { etcd, etcd2 } from '../../src/config/flags.js';

const certificateArgs = [
  '--cert-file=/c',
  '--key-file=/k',
  '--listen-client-urls=https://127.0.0.1:1',
];
const advertiseArg = '--advertise-client-urls=https://127.0.0.1:1';
const cipherSuitesArg = (...names: readonly string[]): string =>
  `--cipher-suites=${names.join(',')}`;

describe('etcd command line validation', () => {
  it.each([
    [
      ['--listen-peer-urls=http://host-1:2380'],
      'expected IP in URL for binding (http://host-1:2380)',
    ],
    [['--listen-metrics-urls=http://:2381'], 'expected IP in URL for binding (http://:2381)'],
    [
      ['--listen-metrics-urls=https://127.0.0.1:2381'],
      'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url',
    ],
    [
      [...certificateArgs, advertiseArg, cipherSuitesArg('TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384')],
      'missing an HTTP/2-required AES_128_GCM_SHA256 cipher',
    ],
    [
      ['--tls-min-version=TLS1.3', cipherSuitesArg('TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256')],
      'cipher suites cannot be configured when only TLS1.3 is enabled',
    ],
    [
      ['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'],
      'min version (TLS1.3) is greater than max version (TLS1.2)',
    ],
    [['--log-outputs=default,stdout'], 'multi logoutput for "default" is not supported yet'],
  ])('rejects %j', (args, message) => {
    expect(readConfig(args, {}, etcd)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(message) as string,
    });
  });

  it.each([
    [['--listen-peer-urls=http://localhost:2380,http://[::1]:2380,http://0.0.0.0:2381']],
    [['--listen-metrics-urls=https://127.0.0.1:2381', '--auto-tls']],
    // The HTTP/2 cipher requirement does not apply without TLS.
    [[cipherSuitesArg('TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384')]],
    [
      [
        ...certificateArgs,
        advertiseArg,
        cipherSuitesArg('TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'),
      ],
    ],
  ])('accepts %j', (args) => {
    expect(readConfig(args, {}, etcd).kind).toBe('config');
  });

  it.each(['x', ''])(
    'rejects a flag whose environment variable is also set (to "%s"), unlike etcd2',
    (value) => {
      const result = readConfig(['--name=y'], { ETCD_NAME: value }, etcd);

      expect(result).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(
          /^conflicting environment variable ETCD_NAME is shadowed/,
        ) as string,
      });
      expect(readConfig(['--name=y'], { ETCD_NAME: value }, etcd2)).toMatchObject({
        config: { name: 'y' },
      });
    },
  );
});
