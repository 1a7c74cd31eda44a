// Tests the rounds in which services find their dependencies down.
import { describe, expect, it } from 'vitest';
import { describeRounds } from '../../src/engine/schedule.js';
import { listEarlyStarts, listLongOutages } from '../../src/service/dependency-outages.js';
import type { ProjectFacts } from '../../src/service/project-facts.js';
import type { Service } from '../../src/service/project.js';

function toFacts(services: Readonly<Record<string, Partial<Service>>>, spared = '') {
  const names = Object.keys(services);
  const layout = {
    services: names.map((name) => ({
      name,
      unit: name,
      nodes: [name],
      group: name,
      hasRestartPolicy: true,
      ...services[name],
    })),
    nodesByUnit: Object.fromEntries(
      names.filter((name) => name !== spared).map((name) => [name, [name]]),
    ),
  };
  return { layout, startMs: 0 } as unknown as ProjectFacts;
}

const shop = { web: {}, api: {}, db: {} };
const replicas = { 'db-1': { group: 'db' }, 'db-2': { group: 'db' } };

describe('the early start', () => {
  it('restarts all services while they refuse each other, even without depends_on', () => {
    expect(describeRounds(listEarlyStarts(toFacts(shop)))).toBe(
      'refuse web -x- api,db + refuse api -x- db + kill-unit web,api,db for 4 s',
    );
  });

  it('spares a service that is not a target, and one that Docker would not start', () => {
    const facts = toFacts({ ...shop, api: { hasRestartPolicy: false } }, 'web');

    expect(describeRounds(listEarlyStarts(facts))).toBe(
      'refuse db -x- web,api + kill-unit db for 4 s',
    );
  });

  it('lasts until the slowest service has started', () => {
    expect(listEarlyStarts({ ...toFacts(shop), startMs: 8_200 })[0]?.holdMs).toBe(10_000);
  });

  it('separates services that look like replicas only if one depends on the other', () => {
    const dependent = { ...replicas, 'db-2': { group: 'db', dependencies: ['db-1'] } };

    expect(listEarlyStarts(toFacts(replicas))).toEqual([]);
    expect(describeRounds(listEarlyStarts(toFacts(dependent)))).toBe(
      'refuse db-1 -x- db-2 + kill-unit db-1,db-2 for 4 s',
    );
  });
});

describe('the long outage', () => {
  it('restarts nothing, because a restart would revive a client that has given up', () => {
    expect(describeRounds(listLongOutages(toFacts({ app: {}, ...replicas })))).toBe(
      'refuse app -x- db-1,db-2 for 20 s',
    );
  });

  it('needs services that are neither replicas nor on the same node', () => {
    expect(listLongOutages(toFacts(replicas))).toEqual([]);
    expect(listLongOutages(toFacts({ app: {}, db: { nodes: ['app'] } }))).toEqual([]);
  });
});
