import { writeFileSync } from 'node:fs';
import type { NetworkInterfaceInfo } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { localAddress, readMachineId } from '../../src/fleetd/machine.js';
import { createTempDir } from '../support/temp-dir.js';

describe('readMachineId', () => {
  it('returns the contents of the file', () => {
    const file = join(createTempDir(), 'id');
    writeFileSync(file, '0123456789abcdef0123456789abcdef\n');

    expect(readMachineId(file)).toBe('0123456789abcdef0123456789abcdef');
  });

  it.each([
    ['', 'is empty'],
    ['a/b', 'contains "a/b"'],
  ])('rejects %j', (text, message) => {
    const file = join(createTempDir(), 'id');
    writeFileSync(file, text);

    expect(() => readMachineId(file)).toThrow(
      `unable to determine local machine ID: ${file} ${message}`,
    );
  });

  it('throws if the file is missing', () => {
    expect(() => readMachineId(join(createTempDir(), 'none'))).toThrow(
      'unable to determine local machine ID: ENOENT',
    );
  });
});

describe('localAddress', () => {
  const interfaceInfo = (
    address: string,
    overrides: Partial<NetworkInterfaceInfo> = {},
  ): NetworkInterfaceInfo =>
    ({ address, family: 'IPv4', internal: false, ...overrides }) as NetworkInterfaceInfo;
  const interfaces = {
    lo: [interfaceInfo('127.0.0.1', { internal: true })],
    docker0: [interfaceInfo('172.17.0.1')],
    eth1: [
      interfaceInfo('fe80::1', { family: 'IPv6' }),
      interfaceInfo('169.254.0.1'),
      interfaceInfo('10.0.0.5'),
    ],
  };
  const header = 'Iface\tDestination\tGateway\n';

  it('uses the interface with the default route', () => {
    const routes = `${header}docker0\t000011AC\t00000000\neth1\t00000000\t0100000A\n`;

    expect(localAddress(routes, interfaces)).toBe('10.0.0.5');
  });

  it('falls back to any external address without a default route', () => {
    expect(localAddress(header, interfaces)).toBe('172.17.0.1');
    expect(localAddress(header, { lo: interfaces.lo })).toBe('');
  });
});
