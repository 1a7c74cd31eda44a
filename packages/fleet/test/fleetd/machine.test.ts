import { writeFileSync } from 'node:fs';
import type { NetworkInterfaceInfo } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { localAddress, readMachineId } from '../../src/fleetd/machine.js';
import { newFolder } from '../support/folder.js';

describe('readMachineId', () => {
  it('returns the contents of the file', () => {
    const file = join(newFolder(), 'id');
    writeFileSync(file, '0123456789abcdef0123456789abcdef\n');

    expect(readMachineId(file)).toBe('0123456789abcdef0123456789abcdef');
  });

  it.each([
    ['', 'is empty'],
    ['a/b', 'contains "a/b"'],
  ])('rejects %j', (text, why) => {
    const file = join(newFolder(), 'id');
    writeFileSync(file, text);

    expect(() => readMachineId(file)).toThrow(
      `unable to determine local machine ID: ${file} ${why}`,
    );
  });

  it('throws if the file is missing', () => {
    expect(() => readMachineId(join(newFolder(), 'none'))).toThrow(
      'unable to determine local machine ID: ENOENT',
    );
  });
});

describe('localAddress', () => {
  const at = (address: string, more: Partial<NetworkInterfaceInfo> = {}): NetworkInterfaceInfo =>
    ({ address, family: 'IPv4', internal: false, ...more }) as NetworkInterfaceInfo;
  const interfaces = {
    lo: [at('127.0.0.1', { internal: true })],
    docker0: [at('172.17.0.1')],
    eth1: [at('fe80::1', { family: 'IPv6' }), at('169.254.0.1'), at('10.0.0.5')],
  };
  const head = 'Iface\tDestination\tGateway\n';

  it('uses the interface with the default route', () => {
    const routes = `${head}docker0\t000011AC\t00000000\neth1\t00000000\t0100000A\n`;

    expect(localAddress(routes, interfaces)).toBe('10.0.0.5');
  });

  it('falls back to any external address without a default route', () => {
    expect(localAddress(head, interfaces)).toBe('172.17.0.1');
    expect(localAddress(head, { lo: interfaces.lo })).toBe('');
  });
});
