import { describe, expect, it } from 'vitest';
import { parseUserData } from '../../src/check/parse.js';
import { formatGoFloat } from '../../src/config/decode.js';
import { parseBody } from '../support/cloud-config.js';

describe('detecting the kind of user-data', () => {
  it.each([
    ['', 'empty'],
    ['#!/bin/sh\n', 'script'],
    ['#!', 'script'],
    ['#cloud-config', 'cloud-config'],
    ['#cloud-config\u00a0\r\n', 'cloud-config'],
    ['{"ignitionVersion":0}', 'ignition'],
    ['{"IGNITIONVERSION": 1, "a": 2}', 'ignition'],
    ['{"ignition":{"version":"2.0.0"}}', 'ignition'],
    ['{}', 'error'],
    ['{"ignitionVersion":"1"}', 'error'],
    ['{"ignitionVersion":1.0}', 'error'],
    ['\n#!/bin/sh\n', 'error'],
    ['\n#include http://x\n', 'error'],
    ['#Cloud-config\n', 'error'],
    ['#cloud-config foo\n', 'error'],
    ['Content-Type: multipart/mixed\n', 'error'],
    ['#include http://x\n', 'error'],
  ])('classifies %j as %s', (text, kind) => {
    expect(parseUserData(text).kind).toBe(kind);
  });

  it.each([
    ['after a document marker', '---\n#cloud-config\nhostname: a\n'],
    ['between two document markers', '---\r\n\r\n#cloud-config\r\n---\r\nhostname: a\r\n'],
  ])('accepts a header %s, as YAML serializers write it', (_, text) => {
    expect(parseUserData(text)).toMatchObject({
      kind: 'cloud-config',
      config: { hostname: 'a' },
      findings: [],
      advice: [{ line: 1, severity: 'warning' }],
    });
  });

  it('reports an error on line 1 for an unknown kind', () => {
    expect(parseUserData('#include\n').findings).toMatchObject([
      { severity: 'error', line: 1, message: 'must be "#cloud-config" or begin with "#!"' },
    ]);
  });

  it.each([
    ['my node\n#cloud-config\nhostname: a\n', 'the header is on line 2: move it to the first line'],
    ['# Cloud-Config\nhostname: a\n', 'write exactly #cloud-config, with nothing else on the line'],
    ['hostname: a\n', 'add #cloud-config as the first line'],
    [
      '#include http://x\n',
      'CoreOS does not support #include, which is a format of cloud-init: use a single #cloud-config document',
    ],
  ])('gives the right header hint for %j', (text, hint) => {
    expect(parseUserData(text).findings).toMatchObject([{ line: 1, hint }]);
  });
});

describe('typed decoding', () => {
  it('keeps the source text of scalars in string fields', () => {
    const { config } = parseBody(
      'hostname: 0x10\nwrite-files:\n  - {path: a, permissions: 0644, owner: ~}\n' +
        'coreos: {update: {reboot-strategy: off}}\n',
    );

    expect(config.hostname).toBe('0x10');
    expect(config.writeFiles).toMatchObject([{ path: 'a', permissions: '0644', owner: '' }]);
    expect(config.update.get('reboot_strategy')).toBe('off');
  });

  it.each([
    ['|\n      x', 'x'],
    ['|+\n      x', 'x'],
    ['>\n      x\n      y', 'x y'],
    ['|\n      x  ', 'x  '],
    ['|\n      x\n', 'x\n'],
    ['|\n      x\n      ', 'x\n'],
    ['|-\n      x\n', 'x'],
  ])(
    "matches libyaml's final newline when the file ends with the block scalar %j",
    (content, text) => {
      const { config } = parseBody(`write_files:\n  - path: /a\n    content: ${content}`);

      expect(config.writeFiles[0]?.content.toString()).toBe(text);
    },
  );

  it('drops values of the wrong type', () => {
    const { config } = parseBody(
      'hostname: [a]\nusers:\n  - core\n  - {name: b, system: "true", groups: a b}\n' +
        'ssh_authorized_keys:\n  - {a: b}\n  - ~\n  - 5\n',
    );

    expect(config.hostname).toBe('');
    expect(config.users).toMatchObject([{ name: 'b', system: false, groups: [] }]);
    expect(config.sshAuthorizedKeys).toEqual(['', '5']);
  });

  it('treats hyphens as underscores in keys, but not in values', () => {
    const { config } = parseBody(
      'coreos:\n  units:\n    - {name: a-b.service, drop-ins: [{name: c-d}]}\n',
    );

    expect(config.units).toMatchObject([{ name: 'a-b.service', dropIns: [{ name: 'c-d' }] }]);
  });

  it('merges maps and lists under a duplicate key, but keeps only the last scalar', () => {
    const { config } = parseBody(
      'coreos:\n  etcd2: {name: a, debug: on}\n  units: [{name: a}]\n' +
        'hostname: a\ncoreos:\n  etcd2: {name: b}\n  units: [{name: b}]\nhostname: b\n',
    );

    expect(config.hostname).toBe('b');
    expect(config.units.map(({ name }) => name)).toEqual(['a', 'b']);
    expect(config.etcd2).toEqual([
      { variable: 'ETCD_DEBUG', value: 'true' },
      { variable: 'ETCD_NAME', value: 'b' },
    ]);
  });

  it('resolves YAML aliases and << merge keys', () => {
    const { config } = parseBody(
      'write_files:\n  - &x {path: /a, owner: root}\n  - {<<: *x, path: /b}\n  - *x\n',
    );

    expect(config.writeFiles.map(({ path, owner }) => `${path} ${owner}`)).toEqual([
      '/a root',
      '/b root',
      '/a root',
    ]);
  });

  it('returns options in a fixed order, and omits those set to 0, false or ""', () => {
    const { config } = parseBody(
      'coreos:\n  etcd2:\n    wal-dir: w\n    name: n\n    election-timeout: 0x10\n' +
        '    max-wals: 0\n    debug: no\n    cors: ""\n    max-snapshots: 1.9\n',
    );

    expect(config.etcd2.map(({ variable, value }) => `${variable}=${value}`)).toEqual([
      'ETCD_ELECTION_TIMEOUT=16',
      'ETCD_MAX_SNAPSHOTS=1',
      'ETCD_NAME=n',
      'ETCD_WAL_DIR=w',
    ]);
  });

  it('maps keys to irregular variable names, such as interface to FLANNELD_IFACE', () => {
    const { config } = parseBody(
      'coreos:\n  etcd: {snapshot-count: 1}\n  flannel: {interface: eth0, ip-masq: yes}\n' +
        '  locksmith: {window-start: "10:00"}\n  fleet: {engine-reconcile-interval: 2}\n',
    );

    expect([config.etcd, config.flannel, config.locksmith, config.fleet].flat()).toEqual([
      { variable: 'ETCD_SNAPSHOTCOUNT', value: '1' },
      { variable: 'FLANNELD_IP_MASQ', value: 'yes' },
      { variable: 'FLANNELD_IFACE', value: 'eth0' },
      { variable: 'REBOOT_WINDOW_START', value: '10:00' },
      { variable: 'FLEET_ENGINE_RECONCILE_INTERVAL', value: '2' },
    ]);
  });
});

describe('formatGoFloat', () => {
  it.each([
    [0.5, '0.5'],
    [1800, '1800'],
    [999999.5, '999999.5'],
    [999999.9999999999, '999999.9999999999'],
    [1e6, '1e+06'],
    [1234567, '1.234567e+06'],
    [0.0001, '0.0001'],
    [0.00001, '1e-05'],
    [1e100, '1e+100'],
    [-Infinity, '-Inf'],
  ])('formats %s as %s', (value, text) => {
    expect(formatGoFloat(value)).toBe(text);
  });
});
