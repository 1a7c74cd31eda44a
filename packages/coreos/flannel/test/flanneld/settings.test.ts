import type { NetworkInterfaceInfo } from 'node:os';
import { describe, expect, it } from 'vitest';
import { findExternalInterface } from '../../src/flanneld/interface.js';
import { readSettings } from '../../src/flanneld/settings.js';
import { parseSubnet } from '../../src/subnet.js';

describe('readSettings', () => {
  it('prefers flags to environment variables', () => {
    const environment = { FLANNELD_IFACE: 'eth1', FLANNELD_PUBLIC_IP: '10.0.0.1', FLANNELD_V: '' };
    const args = ['--iface=eth0', '-etcd-prefix', '/x', '-ip-masq'];
    expect(readSettings(args, environment)).toMatchObject({
      kind: 'run',
      settings: {
        iface: 'eth0',
        'public-ip': '10.0.0.1',
        'etcd-prefix': '/x',
        'subnet-file': '/run/flannel/subnet.env',
        'ip-masq': true,
        'etcd-endpoints': 'http://127.0.0.1:4001,http://127.0.0.1:2379',
        isVerbose: false,
      },
    });
  });

  it.each([
    [['--config-timeout=5'], {}],
    [['--config-patience=5'], {}],
    [[], { FLANNELD_CONFIG_PATIENCE: '5' }],
    [['--config-timeout=5'], { FLANNELD_CONFIG_PATIENCE: '3' }],
    [['--config-patience=5'], { FLANNELD_CONFIG_TIMEOUT: '3' }],
    [[], { FLANNELD_CONFIG_TIMEOUT: '5', FLANNELD_CONFIG_PATIENCE: '3' }],
  ])('accepts both names of the configuration timeout: %j %j', (args, environment) => {
    expect(readSettings(args, environment)).toMatchObject({
      settings: { configTimeoutSeconds: 5 },
    });
  });

  it('warns about variables that have no effect', () => {
    const environment = {
      FLANNELD_IP_MASQ: 'false',
      FLANNELD_IFACE: 'eth0',
      FLANNEL_IMAGE_TAG: 'v0.6.2',
      FLANNEL_OPTS: '--ip-masq=true',
      FLANNELD_ETCD_PREFIX: '/x',
    };
    const result = readSettings(['--ip-masq=true', '--iface=eth0'], environment);

    expect(result).toMatchObject({
      settings: {
        ignoredVariableWarnings: [
          'FLANNELD_IP_MASQ=false is ignored, because --ip-masq=true was given',
          'FLANNEL_IMAGE_TAG is ignored: this flanneld does not run from a container image',
        ],
      },
    });
  });

  it.each([
    [['-help'], 0, /^Usage: flanneld \[OPTION\]\.\.\.\n {2}-etcd-endpoints=/],
    [['-h'], 0, /^Usage/],
    [['extra-arg'], 0, /^Usage/],
    [['-version'], 0, /^0\.6\.2\n$/],
    [['-nope'], 2, /^flag provided but not defined: -nope\nUsage/],
  ])('exits with usage or version text for %j', (args, code, stderr) => {
    expect(readSettings(args, {})).toEqual({
      kind: 'exit',
      code,
      stderr: expect.stringMatching(stderr) as string,
    });
  });

  it.each([
    [['-listen=:1', '-remote=a:1'], '--listen and --remote are mutually exclusive'],
    [
      ['-networks=a,b'],
      '--networks is not supported: a node can be in only one network. Remove the flag',
    ],
    [['-ip-masq=yes'], 'ip-masq is "yes", but must be true or false'],
    [
      ['-iptables-resync=0'],
      'iptables-resync is "0", but must be a number of seconds from 1 to 86400',
    ],
    [
      ['-kube-subnet-mgr'],
      '--kube-subnet-mgr is not supported: leases and configuration are stored in etcd. Remove the flag',
    ],
  ])('rejects %j with a reason', (args, message) => {
    expect(() => readSettings(args, { FLANNELD_WATCH_NETWORKS: 'false' })).toThrow(
      expect.objectContaining({ code: 'E_FLANNELD_CONFIG', message }),
    );
  });
});

describe('findExternalInterface', () => {
  const addressInfo = (address: string, family = 'IPv4'): NetworkInterfaceInfo =>
    ({ address, family, cidr: `${address}/24` }) as NetworkInterfaceInfo;
  const machine = {
    interfaces: {
      none0: [addressInfo('fe80::1', 'IPv6')],
      own0: [addressInfo('10.0.0.1'), addressInfo('10.0.0.2')],
    },
    routes: 'Iface\tDestination\nown0\t00000000\n',
  };

  it.each([
    ['', '', '10.0.0.1'],
    ['own0', '', '10.0.0.1'],
    ['10.0.0.2', '', '10.0.0.2'],
    ['nope,own0', '', '10.0.0.1'],
    ['own0', '192.0.2.7', '192.0.2.7'],
  ])('resolves --iface=%s --public-ip=%s to %s', (iface, publicIp, expected) => {
    expect(findExternalInterface({ iface, publicIp }, machine)).toEqual({
      publicIp: expected,
      iface: 'own0',
      address: iface === '10.0.0.2' ? iface : '10.0.0.1',
      mtu: 1_500,
      network: parseSubnet('10.0.0.0/24'),
    });
  });

  it.each([
    ['nope', '', 'error looking up interface nope: route ip+net: no such network interface'],
    ['10.9.9.9', '', 'error looking up interface 10.9.9.9: No interface with given IP found'],
    ['none0', '', 'failed to find IPv4 address for interface none0'],
    ['own0', 'here', 'invalid public IP address: here'],
  ])('rejects --iface=%s --public-ip=%s', (iface, publicIp, message) => {
    expect(() => findExternalInterface({ iface, publicIp }, machine)).toThrow(
      `Failed to create NetworkManager: ${message}`,
    );
  });

  it.each([
    ['nope', '^own', '10.0.0.1'],
    ['', '\\.0\\.2$', '10.0.0.2'],
  ])('resolves --iface=%s --iface-regex=%s to %s', (iface, ifaceRegex, publicIp) => {
    expect(findExternalInterface({ iface, ifaceRegex, publicIp: '' }, machine)).toMatchObject({
      publicIp,
    });
  });

  it.each([
    [
      '^eth',
      'Could not match pattern ^eth to any of the available network interfaces (none0, own0)',
    ],
    ['(', '--iface-regex is not a valid regular expression: '],
  ])('rejects --iface-regex=%s', (ifaceRegex, message) => {
    expect(() => findExternalInterface({ iface: '', ifaceRegex, publicIp: '' }, machine)).toThrow(
      message,
    );
  });

  it('fails without a default route', () => {
    expect(() =>
      findExternalInterface({ iface: '', publicIp: '' }, { ...machine, routes: '' }),
    ).toThrow('Failed to create NetworkManager: failed to get default interface: ');
  });
});
