// Tests the round in which services start before their dependencies.
import { expect, it } from 'vitest';
import { describeScheduledFault } from '../../src/engine/schedule.js';
import { listEarlyStarts } from '../../src/service/early-start.js';
import type { Service, ServiceLayout } from '../../src/service/project.js';

function describeFaults(services: Readonly<Record<string, Partial<Service>>>, spared = '') {
  const names = Object.keys(services);
  const layout = {
    services: names.map((name) => ({
      name,
      unit: name,
      nodes: [name],
      hasRestartPolicy: true,
      ...services[name],
    })),
    nodesByUnit: Object.fromEntries(
      names.filter((name) => name !== spared).map((name) => [name, [name]]),
    ),
  };
  return listEarlyStarts(layout as unknown as ServiceLayout).map(({ faults }) =>
    faults.map(describeScheduledFault),
  );
}

const shop = {
  web: { dependencies: ['api', 'migrate', 'db'] },
  api: { dependencies: ['db'] },
  db: {},
};

it('restarts all dependent services in one round, while their running dependencies refuse them', () => {
  expect(describeFaults(shop)).toEqual([
    ['refuse web -x- api,db', 'refuse api -x- db', 'kill-unit web,api'],
  ]);
});

it('spares a service that is not a target, and one that Docker would not start', () => {
  expect(describeFaults({ ...shop, api: { ...shop.api, hasRestartPolicy: false } }, 'web')).toEqual(
    [],
  );
});

it('starts a service without a volume before one with a volume, even without depends_on', () => {
  expect(describeFaults({ app: { hasVolume: false }, db: { hasVolume: true } })).toEqual([
    ['refuse app -x- db', 'kill-unit app'],
  ]);
});
