// Tests the address ranges of clusters, which must not overlap.
import { expect, it } from 'vitest';
import { clusterNetwork, nodeAddress } from '../../../src/model/plan/addresses.js';

const numbers = Array.from({ length: 249 }, (_, i) => i + 2);

it('gives process nodes loopback addresses and containers the lower half of the subnet', () => {
  expect(nodeAddress('process', 7, 101)).toBe('127.7.0.101');
  expect(nodeAddress('docker', 7, 101)).toBe('10.212.14.101');
  expect(clusterNetwork(7)).toEqual({
    prefix: '10.212.14',
    subnet: '10.212.14.0/23',
    engineRange: '10.212.15.0/24',
    gateway: '10.212.15.254',
    discovery: '10.212.14.250',
  });
});

it('gives every cluster number a distinct, valid subnet', () => {
  const networks = numbers.map(clusterNetwork);

  const halves = networks.flatMap(({ prefix, engineRange }) => [
    prefix,
    engineRange.replace('.0/24', ''),
  ]);
  expect(new Set(halves).size).toBe(2 * numbers.length);
  for (const half of halves) {
    const [a, b = 0, c = 0] = half.split('.').map(Number);
    expect([a, b <= 255, c <= 255]).toEqual([10, true, true]);
  }
});
