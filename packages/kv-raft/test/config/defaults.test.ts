// A default cluster runs `etcd2 --enable-v3 --defaults=3.6`, which must be configured like `etcd`.
import { expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.js';
import type { ServerConfig } from '../../src/config/config.js';
import { etcd, etcd2 } from '../../src/config/flags.js';

const memberArgs = [
  '--name=a',
  '--listen-client-urls=http://127.0.0.1:2379',
  '--advertise-client-urls=http://127.0.0.1:2379',
  '--listen-peer-urls=http://127.0.0.1:2380',
  '--initial-advertise-peer-urls=http://127.0.0.1:2380',
  '--initial-cluster=a=http://127.0.0.1:2380',
];

function parseConfig(program: typeof etcd, ...args: readonly string[]): ServerConfig {
  const result = readConfig([...memberArgs, ...args], {}, program);
  if (result.kind !== 'config') throw new Error(result.stderr);
  return result.config;
}

it('configures etcd2 --defaults=3.6 like etcd, except for v2, CORS and systemd readiness', () => {
  expect(parseConfig(etcd2, '--enable-v3', '--defaults=3.6')).toEqual({
    ...parseConfig(etcd),
    enableV2: true,
    corsOrigins: [],
    startsAlone: true,
  });
});

it('uses the 2.3 defaults unless --defaults or an explicit flag overrides them', () => {
  const lenient = { strictReconfigCheck: false, servesAlone: true };

  expect(parseConfig(etcd2)).toMatchObject(lenient);
  expect(parseConfig(etcd2, '--enable-v3')).toMatchObject(lenient);
  expect(parseConfig(etcd2, '--defaults=3.6', '--strict-reconfig-check=false')).toMatchObject({
    strictReconfigCheck: false,
    servesAlone: false,
  });
  expect(() => parseConfig(etcd2, '--defaults=3.5')).toThrow('Choose one of 2.3, 3.6');
});
