// Tests when a failure is blamed on nothing but a new address.
import { expect, it } from 'vitest';
import { blameNewAddress } from '../../src/service/new-address.js';
import { toRound } from '../support/fake-service.js';

const api = { service: 'api', networks: ['shop_default'] };
const containers = { 'api-1': api, 'api-2': api, db: { service: 'db' } };
const ipChange = (...nodes: string[]) => ({
  ...toRound(),
  faults: [{ kind: 'ip-change', nodes, atMs: 0 } as const],
});

it('gives the commands for the last service, and the faults that have passed', () => {
  const rounds = [
    toRound('pause db'),
    toRound('kill db'),
    ipChange('db'),
    ipChange('api-1', 'api-2'),
  ];
  const placeholder = 'docker run -d --rm --network shop_default busybox sleep 60';

  expect(blameNewAddress(rounds, containers)).toEqual([
    {
      kind: 'new-address',
      command: `docker compose stop api && ${placeholder} && ${placeholder} && docker compose start api`,
      otherFaults: ['kill', 'pause'],
    },
  ]);
});

it('suggests the other default faults after a replay of only that fault', () => {
  expect(blameNewAddress([ipChange('db')], containers)).toMatchObject([
    { otherFaults: ['power-loss', 'kill', 'kill-unit', 'pause', 'partition'] },
  ]);
});

it.for([
  ['without that fault', [toRound('kill db')]],
  ['if another fault has followed it', [ipChange('db'), toRound('kill db'), ipChange('db')]],
] as const)('says nothing %s', ([, rounds]) => {
  expect(blameNewAddress(rounds, containers)).toEqual([]);
});
