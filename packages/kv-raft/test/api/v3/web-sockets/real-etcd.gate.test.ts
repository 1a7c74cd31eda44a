// Runs the WebSocket scenarios against a real etcd, if one with the 3.6 JSON gateway is installed.
import { expect, it } from 'vitest';
import { sendRawRequest } from '../../../support/api/exchange.js';
import { startEtcd, readVersion } from '../../../support/programs.js';
import { runScenario, scenarios } from './scenarios.js';

const version = readVersion('etcd');
// Some 3.5 builds already have the JSON gateway of 3.6.
const mayHaveNewGateway = /^3\.[5-9]\./.test(version);
if (!mayHaveNewGateway) console.log(`etcd is "${version}" here: skipping the WebSocket comparison`);

it.runIf(mayHaveNewGateway)('gets the same WebSocket responses from etcd', async () => {
  await using etcd = await startEtcd();
  const { headers } = await sendRawRequest(etcd.url, { method: 'GET', path: '/v3/none' });
  if (headers['content-type'] !== 'application/json') {
    console.log(`etcd ${version} has the JSON gateway of 3.4 here: skipping the comparison`);
    return;
  }

  for (const [label, path, ...steps] of scenarios) {
    // Ignore the reason in protocol errors, because its wording depends on etcd's WebSocket library.
    const normalize = (transcript: unknown): string =>
      JSON.stringify(transcript).replace(/(close 1002)[^"]*/g, '$1');
    expect(normalize([label, await runScenario(etcd.url, path, steps)])).toBe(
      normalize([label, steps]),
    );
  }
});
