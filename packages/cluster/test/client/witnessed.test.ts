// Tests the cluster's fault proxy while a `leader-killed` fault is still in progress.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Witnessed } from '../../src/client/witnessed.js';

it('waits for a pending leader kill before the next test starts', async () => {
  const member = createServer((_, answer) => answer.end('{}'));
  await once(member.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void member.close());
  const steps: string[] = [];
  let die = (): void => undefined;
  let isAsked = (): void => undefined;
  const asked = new Promise<void>((resolve) => (isAsked = resolve));
  const witnessed = new Witnessed(async () => {
    isAsked();
    await new Promise<void>((resolve) => (die = resolve));
    steps.push('dead');
  });
  onTestFinished(() => witnessed.close());
  const port = (member.address() as AddressInfo).port;
  const [url = ''] = await witnessed.urls(() => Promise.resolve([`http://127.0.0.1:${port}`]));
  await witnessed.failNext('Put a', 'leader-killed');
  const put = fetch(`${url}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
  const answered = put.catch(() => undefined);
  await asked;

  const begun = witnessed.begin().then(() => steps.push('begun'));
  // Starting the next test closes the previous test's connections, which settles the request.
  await answered;
  die();
  await begun;

  expect(steps).toEqual(['dead', 'begun']);
});
