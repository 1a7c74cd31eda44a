// Tests CoreOS's production architecture. A proxy on a central node finds the web services on the
// workers through etcd, and forwards requests to them.
//
//     npx vitest run examples/production
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'corral/vitest';
import { vi } from 'vitest';

const readUnit = (unit: string): string =>
  readFileSync(join(import.meta.dirname, `${unit}.service`), 'utf8');
test.override('spec', { preset: 'production', central: 1, workers: 2 });

test(
  'the proxy still reaches a web service after the service moves to another node',
  { timeout: 180_000 },
  async ({ cluster }) => {
    const fleet = cluster.fleet();
    await fleet.submit('web@', readUnit('web@'));
    await fleet.submit('web-announce@', readUnit('web-announce@'));
    await fleet.start('proxy', readUnit('proxy'));
    for (const unit of ['web@1', 'web-announce@1']) await fleet.start(unit);
    const { places } = await fleet.waitFor('proxy', 'running', { within: '90s' });
    const { address } = await cluster.resolve(places[0]?.node ?? '');
    const fetchPage = async (): Promise<string> => (await fetch(`http://${address}:8000/`)).text();
    const waitForRouting = async (): Promise<string> => {
      const web = await fleet.waitFor('web@1', 'running', { within: '90s' });
      const node = web.places[0]?.node ?? '';
      await vi.waitFor(async () => expect(await fetchPage()).toBe(`web 1 on ${node}\n`), {
        timeout: 60_000,
      });
      return node;
    };

    const firstNode = await waitForRouting();
    await cluster.kill(firstNode);
    const secondNode = await waitForRouting();

    expect(secondNode).not.toBe(firstNode);
  },
);
