// Tests the address ranges of clusters, which must not overlap.
import { expect, it } from 'vitest';
import { clusterNetwork, nodeAddress } from '../../../src/model/plan/addresses.js';

const clusterNumbers = Array.from({ length: 249 }, (_, i) => i + 2);

it('gives process nodes loopback addresses and containers the lower half of the subnet', () => {
  expect(nodeAddress('process', 7, 101)).toBe('127.7.0.101');
  expect(nodeAddress('docker', 7, 101)).toBe('10.212.14.101');
  expect(clusterNetwork({ number: 7 })).toEqual({
    prefix: '10.212.14',
    subnet: '10.212.14.0/23',
    engineRange: '10.212.15.0/24',
    clientBlocks: [
      '10.212.15.0/25',
      '10.212.15.128/26',
      '10.212.15.192/27',
      '10.212.15.224/28',
      '10.212.15.240/29',
      '10.212.15.248/30',
      '10.212.15.252/31',
    ],
    gateway: '10.212.15.254',
    discovery: '10.212.14.250',
  });
});

it('gives every cluster number a distinct, valid subnet', () => {
  const networks = clusterNumbers.map((number) => clusterNetwork({ number }));

  const prefixes = networks.flatMap(({ prefix, engineRange }) => [
    prefix,
    engineRange.replace('.0/24', ''),
  ]);
  expect(new Set(prefixes).size).toBe(2 * clusterNumbers.length);
  for (const prefix of prefixes) {
    const [firstOctet, secondOctet = 0, thirdOctet = 0] = prefix.split('.').map(Number);
    expect([firstOctet, secondOctet <= 255, thirdOctet <= 255]).toEqual([10, true, true]);
  }
});
