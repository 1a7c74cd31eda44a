// Runs the WebSocket scenarios against a real etcd, if one with the 3.6 JSON gateway is installed.
import { expect, it } from 'vitest';
import { exchange } from '../../../support/exchange.js';
import { startEtcd, versionOf } from '../../../support/programs.js';
import { talk, talks } from './talks.js';

const version = versionOf('etcd');
// Some 3.5 builds already have that gateway.
const mayHaveIt = /^3\.[5-9]\./.test(version);
if (!mayHaveIt) console.log(`etcd is "${version}" here: skipping the WebSocket comparison`);

it.runIf(mayHaveIt)('gets the same WebSocket responses from etcd', async () => {
  await using etcd = await startEtcd();
  const { headers } = await exchange(etcd.url, { method: 'GET', path: '/v3/none' });
  if (headers['content-type'] !== 'application/json') {
    console.log(`etcd ${version} has the JSON gateway of 3.4 here: skipping the comparison`);
    return;
  }

  for (const [what, path, ...turns] of talks) {
    // The wording of frame errors depends on etcd's WebSocket library.
    const known = (told: unknown): string =>
      JSON.stringify(told).replace(/(close 1002)[^"]*/g, '$1');
    expect(known([what, await talk(etcd.url, path, turns)])).toBe(known([what, turns]));
  }
});
