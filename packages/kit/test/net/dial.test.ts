// Tests of the mapping from the address that a node dials to the one it connects to.
import { expect, it } from 'vitest';
import {
  createDialMap,
  dialVariable,
  parseNodeAddress,
  resolveLocalHost,
} from '../../src/net/dial.js';

it('uses the CORRAL_DIAL variable that the runtime sets', () => {
  expect(dialVariable).toBe('CORRAL_DIAL');
});

it('connects to other nodes through their relays', () => {
  const dial = createDialMap('7.2');

  expect(['127.7.0.1', '127.7.0.30'].map(dial)).toEqual(['127.7.2.1', '127.7.2.30']);
});

it('treats the client address of a node (127.C.250.D) like its normal address', () => {
  const dial = createDialMap('7.2');

  expect(['127.7.250.1', '127.7.250.2'].map(dial)).toEqual(['127.7.2.1', '127.7.0.2']);
});

it('leaves its own address, other clusters, relays and other hosts unchanged', () => {
  const dial = createDialMap('7.2');
  const untouched = ['127.7.0.2', '127.70.0.1', '127.7.2.1', '127.0.0.1', 'localhost', '::1'];

  expect(untouched.map(dial)).toEqual(untouched);
});

it('derives the address of the local node from CORRAL_DIAL', () => {
  expect(parseNodeAddress('7.2')).toBe('127.7.0.2');
});

it.each([undefined, '', '7', '7.2.1', 'a.b', '7.-1', '256.1', '7.256', ' 7.2', '7.2\n'])(
  'maps nothing if CORRAL_DIAL is %j',
  (value) => {
    const dial = createDialMap(value);

    expect(dial('127.7.0.1')).toBe('127.7.0.1');
    expect(parseNodeAddress(value)).toBeUndefined();
  },
);

it('maps wildcard and loopback hosts to the node address, if there is one', () => {
  const hosts = ['::', '0.0.0.0', 'localhost', '127.0.0.1', '10.0.0.5'];
  const nodeAddress = '127.9.0.1';

  expect(hosts.map((host) => resolveLocalHost(host, nodeAddress))).toEqual([
    nodeAddress,
    nodeAddress,
    nodeAddress,
    nodeAddress,
    '10.0.0.5',
  ]);
  expect(hosts.map((host) => resolveLocalHost(host, undefined))).toEqual(hosts);
});
