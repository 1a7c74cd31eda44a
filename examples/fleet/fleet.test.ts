// Tests a service that fleet schedules. Use it as a template for your own units.
//
//     npx vitest run examples/fleet
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'corral/vitest';

const file = 'fleet.yaml';
const text = readFileSync(join(import.meta.dirname, file), 'utf8');
test.override('spec', { central: 3, cloudConfigs: { central: { file, text } } });

test(
  'moves a unit to another node when its node is killed',
  { timeout: 120_000 },
  async ({ cluster }) => {
    const fleet = cluster.fleet();
    await fleet.submit('web@', '[Service]\nExecStart=/bin/sleep %i\n');
    await fleet.start('web@1000');
    const unitBefore = await fleet.waitFor('web@1000', 'running', { within: '30s' });
    const firstNode = unitBefore.places[0]?.node ?? '';

    await cluster.kill(firstNode);
    const unitAfter = await fleet.waitFor('web@1000', 'running', { within: '60s' });

    expect(unitBefore.places).toHaveLength(1);
    expect(unitAfter.places).toHaveLength(1);
    expect(await fleet.nodeOf('web@1000')).not.toBe(firstNode);
  },
);
