// Tests of the mapping from the address that a node dials to the one it connects to.
import { expect, it } from 'vitest';
import { dialMapFrom, dialVariable, homeFrom, hostHere } from '../../src/net/dial.js';

it('reads the variable that the runtime sets', () => {
  expect(dialVariable).toBe('CORRAL_DIAL');
});

it('sends every other node of the cluster through the relay of this directed pair', () => {
  const dial = dialMapFrom('7.2');

  expect(['127.7.0.1', '127.7.0.30'].map(dial)).toEqual(['127.7.2.1', '127.7.2.30']);
});

it('takes the addresses that members tell to clients for the nodes themselves', () => {
  const dial = dialMapFrom('7.2');

  expect(['127.7.250.1', '127.7.250.2'].map(dial)).toEqual(['127.7.2.1', '127.7.0.2']);
});

it('leaves alone itself, other clusters, relays, names and the rest of the world', () => {
  const dial = dialMapFrom('7.2');
  const untouched = ['127.7.0.2', '127.70.0.1', '127.7.2.1', '127.0.0.1', 'localhost', '::1'];

  expect(untouched.map(dial)).toEqual(untouched);
});

it('knows the address of the node itself', () => {
  expect(homeFrom('7.2')).toBe('127.7.0.2');
});

it.each([undefined, '', '7', '7.2.1', 'a.b', '7.-1', '256.1', '7.256', ' 7.2', '7.2\n'])(
  'takes %j for no mapping at all',
  (value) => {
    const dial = dialMapFrom(value);

    expect(dial('127.7.0.1')).toBe('127.7.0.1');
    expect(homeFrom(value)).toBeUndefined();
  },
);

it('takes all addresses and localhost for those of the node itself, where there is one', () => {
  const hosts = ['::', '0.0.0.0', 'localhost', '127.0.0.1', '10.0.0.5'];
  const home = '127.9.0.1';

  expect(hosts.map((host) => hostHere(host, home))).toEqual([home, home, home, home, '10.0.0.5']);
  expect(hosts.map((host) => hostHere(host, undefined))).toEqual(hosts);
});
