import type { EtcdClient, SetOptions } from '@corral/etcd-client';
import { beforeEach, describe, expect, it } from 'vitest';
import { AgentRegistry } from '../../src/registry/agent-registry.js';
import type { Registry } from '../../src/registry/registry.js';
import { currentState } from '../../src/model/snapshot.js';
import { TestCluster } from '../support/cluster.js';
import { buildMachine } from '../support/builders.js';
import { useStore, readValuesUnder } from '../support/store.js';

const client = useStore();
const hash = '86943ac9f3754cb90f8dd38bf6da7b0cad074592';
const text = '[Service]\nExecStart=/bin/true\n';

let cluster: TestCluster;
let registry: Registry;
let prefix: string;

beforeEach(() => {
  cluster = new TestCluster(client());
  ({ registry, prefix } = cluster);
});

describe("the registry's key layout", () => {
  it('writes the same keys as fleet', async () => {
    await cluster.addMachine('m1');
    await cluster.run('web@1.service', 'm1', text);
    await registry.setMachineMetadata('m1', 'disk', 'ssd');

    const values = await readValuesUnder(client(), prefix);

    const state = expect.stringContaining('"ID":"m1"') as string;
    expect(Object.fromEntries(values)).toEqual({
      'job/web@1.service/job-state': 'm1',
      'job/web@1.service/object': expect.stringContaining('"UnitHash":[134,148') as string,
      'job/web@1.service/target': 'm1',
      'job/web@1.service/target-state': 'launched',
      'machines/m1/metadata/disk': 'ssd',
      'machines/m1/object': expect.stringContaining('"ID":"m1"') as string,
      'state/web@1.service': state,
      'states/web@1.service/m1': state,
      [`unit/${hash}`]: String.raw`{"Raw":"[Service]\nExecStart=/bin/true\n"}`,
    });
  });

  it('reads the keys that fleet writes', async () => {
    const { keys } = client();
    const job = `${prefix}job/a.service`;
    await keys.set(`${prefix}unit/${hash}`, '{"Raw":"[Service]\\nExecStart=/bin/true\\n"}');
    const bytes = [...Buffer.from(hash, 'hex')].join(',');
    await keys.set(`${job}/object`, `{"Name":"a.service","UnitHash":[${bytes}]}`);
    await keys.set(`${job}/target-state`, 'launched');
    await keys.set(`${job}/target`, 'm1');
    await keys.set(`${prefix}lease/engine-leader`, '{"MachineID":"m1","Version":1}', { ttl: 10 });

    const { jobs, lease } = await registry.snapshot();

    expect(jobs.get('a.service')).toMatchObject({
      name: 'a.service',
      file: { hash, text },
      targetState: 'launched',
      target: 'm1',
      launchedOn: undefined,
      startRequest: undefined,
    });
    expect(lease).toMatchObject({ machineId: 'm1', version: 1, ttlMs: 10_000 });
  });
});

describe('Registry.snapshot', () => {
  it('is empty for an empty registry', async () => {
    const snapshot = await registry.snapshot();

    expect([snapshot.jobs.size, snapshot.machines.size, snapshot.states.size]).toEqual([0, 0, 0]);
    expect(snapshot.lease).toBeUndefined();
    expect(snapshot.index).toBeGreaterThan(0);
  });

  it('sorts units, machines and states', async () => {
    for (const name of ['c.service', 'a.service', 'b.service']) {
      await cluster.submit(name);
    }
    for (const id of ['m2', 'm1']) {
      await cluster.addMachine(id);
      await cluster.report('a.service', id);
    }

    const { jobs, machines, states } = await registry.snapshot();

    expect([...jobs.keys()]).toEqual(['a.service', 'b.service', 'c.service']);
    expect([...machines.keys()]).toEqual(['m1', 'm2']);
    expect([...(states.get('a.service')?.keys() ?? [])]).toEqual(['m1', 'm2']);
  });

  it('reads many unit texts, and caches them', async () => {
    const names = Array.from({ length: 12 }, (_, i) => `u${i}.service`);
    for (const name of names) {
      await cluster.submit(name, 'inactive', `[Unit]\nDescription=${name}\n`);
    }
    const first = await registry.snapshot();
    await client().keys.delete(`${prefix}unit`, { recursive: true });

    const { jobs } = await registry.snapshot();

    expect([...first.jobs.values()].map(({ file }) => file.options[0]?.value)).toEqual(
      [...names].sort(),
    );
    expect(jobs.size).toBe(12);
  });

  it("merges user-set metadata with the machine's own", async () => {
    await cluster.agent('m1').announce(buildMachine('m1', { a: '1', b: '2' }));
    await registry.setMachineMetadata('m1', 'b', '3');
    await registry.setMachineMetadata('m1', 'c', '4');
    await registry.setMachineMetadata('m1', 'a', undefined);
    await registry.setMachineMetadata('gone', 'a', '1');

    const { machines } = await registry.snapshot();

    expect([...machines.keys()]).toEqual(['m1']);
    expect(Object.fromEntries(machines.get('m1')!.metadata)).toEqual({ b: '3', c: '4' });
  });

  it('skips invalid values, and logs each once', async () => {
    const { keys } = client();
    await cluster.submit('good.service');
    await keys.set(`${prefix}job/broken.service/object`, 'no JSON');
    await keys.set(`${prefix}job/bad name/object`, '{}');
    await keys.set(`${prefix}job/gone.service/job-state`, 'm1');
    const jobWithoutText = `{"Name":"x","UnitHash":[${Array(20).fill(0).join(',')}]}`;
    await keys.set(`${prefix}job/textless.service/object`, jobWithoutText);
    await keys.set(`${prefix}machines/m1/object`, '{"ID":"m2"}');
    await keys.set(`${prefix}states/good.service/m1`, 'no JSON');

    await registry.snapshot();
    const { jobs, machines, states } = await registry.snapshot();

    expect([[...jobs.keys()], machines.size, states.size]).toEqual([['good.service'], 0, 0]);
    expect(cluster.log.lines.map(({ fields }) => fields['key'])).toHaveLength(5);
  });
});

describe('changing units', () => {
  it('replaces, launches and destroys a unit', async () => {
    await cluster.submit('a.service');

    await cluster.submit('a.service', 'loaded', text);
    await registry.setTargetState('a.service', 'launched');
    const job = (await registry.snapshot()).jobs.get('a.service');

    expect(job).toMatchObject({ file: { text }, targetState: 'launched' });
    expect(await registry.destroyUnit('a.service')).toBe(true);
    expect((await registry.snapshot()).jobs.size).toBe(0);
  });

  it('gives each start request a higher generation', async () => {
    await cluster.submit('a.service', 'launched');
    const first = await registry.startUnit('a.service', 'start');
    const second = await registry.startUnit('a.service', 'restart');

    const job = (await registry.snapshot()).jobs.get('a.service');

    expect(second).toBeGreaterThan(first ?? Infinity);
    expect(job?.startRequest).toEqual({ generation: second, command: 'restart' });
  });

  it('does not change a missing unit or create keys for it', async () => {
    expect(await registry.setTargetState('a.service', 'loaded')).toBe(false);
    expect(await registry.startUnit('a.service', 'start')).toBeUndefined();
    expect(await registry.destroyUnit('a.service')).toBe(false);
    await expect(client().keys.get(prefix)).rejects.toMatchObject({ errorCode: 100 });
  });

  it.each(['', '.', '..', 'a.service/target', '../machines'])(
    'ignores requests for the unit name %j, which would address another key',
    async (name) => {
      await cluster.submit('a.service');
      await cluster.place('a.service', 'm1');
      await cluster.addMachine('m1');
      const before = await readValuesUnder(client(), prefix);

      expect(await registry.destroyUnit(name)).toBe(false);
      expect(await registry.setTargetState(name, 'loaded')).toBe(false);
      expect(await registry.startUnit(name, 'start')).toBeUndefined();
      expect(await readValuesUnder(client(), prefix)).toEqual(before);
    },
  );

  it('destroys a unit whose record is invalid', async () => {
    await client().keys.set(`${prefix}job/a.service/object`, 'no JSON');

    expect(await registry.destroyUnit('a.service')).toBe(true);
  });

  it.each([
    ['a', [], 'inactive', 'unit name must contain "."'],
    ['a.service', ['Global=true', 'MachineID=a'], 'inactive', 'cannot be used with Global'],
    ['a@.service', [], 'launched', 'cannot activate template "a@.service"'],
  ] as const)(
    'rejects the unit %s with the [X-Fleet] lines %j and the target state %s',
    async (name, lines, targetState, message) => {
      const fullText = `${text}[X-Fleet]\n${lines.join('\n')}`;

      await expect(cluster.submit(name, targetState, fullText)).rejects.toMatchObject({
        code: 'E_UNIT_REFUSED',
        message: expect.stringContaining(message) as string,
      });
    },
  );
});

describe('AgentRegistry', () => {
  it("replaces an earlier agent's registration, but not that of a clone with another IP", async () => {
    const machine = buildMachine('m1');
    await cluster.agent('m1').announce(machine);

    expect(await cluster.agent('m1').announce({ ...machine, version: 'v0.9.0' })).toBe(true);
    expect(await cluster.agent('m1').announce({ ...machine, publicIp: '10.0.0.2' })).toBe(false);
    expect((await registry.snapshot()).machines.get('m1')?.version).toBe('v0.9.0');
  });

  it('refreshes its keys without waking watchers', async () => {
    const agent = cluster.agent('m1');
    const state = {
      unit: 'a.service',
      machineId: 'm1',
      hash,
      loadState: 'loaded',
      activeState: 'active',
      subState: 'running',
    };
    const keepAlive = async (): Promise<void> => {
      await agent.renew(buildMachine('m1'));
      await agent.setLaunched('a.service');
      await agent.report(state);
    };
    await cluster.submit('a.service', 'launched');
    await agent.announce(buildMachine('m1'));
    await keepAlive();
    const { index } = await registry.snapshot();
    const watch = client().watch(prefix, { recursive: true, waitIndex: index + 1 });

    await keepAlive();
    await registry.setTargetState('a.service', 'loaded');

    const { value } = await watch.next();
    expect(value?.node.key).toBe(`${prefix}job/a.service/target-state`);
  });

  it('always sends the value when renewing a key if the store cannot refresh TTLs', async () => {
    const written: (string | undefined)[] = [];
    const legacyKeys = {
      set: (key: string, value: string | undefined, options: SetOptions) => {
        written.push(value);
        return client().keys.set(key, value ?? '', { ttl: options.ttl });
      },
    };
    const etcd = { keys: legacyKeys as unknown as EtcdClient['keys'] };
    const agent = new AgentRegistry({ etcd, prefix, machineId: 'm1', ttlMs: 30_000 });

    for (let i = 0; i < 4; i += 1) await agent.setLaunched('a.service');

    expect(new Set(written)).toEqual(new Set(['m1']));
  });

  it('rewrites a value that another agent has changed', async () => {
    const [agent1, agent2] = [cluster.agent('m1'), cluster.agent('m2')];
    await agent1.setLaunched('a.service');
    await agent2.setLaunched('a.service');

    await agent1.setLaunched('a.service');

    const { node } = await client().keys.get(`${prefix}job/a.service/job-state`);
    expect(node).toMatchObject({ value: 'm1', ttl: 3_600 });
  });

  it('removes only its own states', async () => {
    const [agent1, agent2] = [cluster.agent('m1'), cluster.agent('m2')];
    for (const id of ['m1', 'm2']) await cluster.report('a.service', id);
    await agent2.setLaunched('a.service');

    await agent1.forget('a.service');
    await agent1.clearLaunched('a.service');

    const values = await readValuesUnder(client(), prefix);
    expect([...values.keys()]).toEqual([
      'job/a.service/job-state',
      'state/a.service',
      'states/a.service/m2',
    ]);
  });
});

describe('Placements', () => {
  it('places a unit only if it has no machine, and removes it only from its own', async () => {
    expect(await cluster.place('a.service', 'm1')).toBe(true);
    expect(await cluster.place('a.service', 'm2')).toBe(false);
    expect(await cluster.unplace('a.service', 'm2')).toBe(false);
    expect(await cluster.unplace('a.service', 'm1')).toBe(true);
    expect(await cluster.unplace('a.service', 'm1')).toBe(false);
  });
});

describe('currentState', () => {
  it('follows a unit from submission to launch', async () => {
    const readCurrentState = async (): Promise<string | undefined> => {
      const snapshot = await registry.snapshot();
      const job = snapshot.jobs.get('a.service');
      return job && currentState(snapshot, job);
    };
    await cluster.submit('a.service', 'launched');
    const observed = [await readCurrentState()];
    await cluster.place('a.service', 'm1');
    observed.push(await readCurrentState());
    await cluster.report('a.service', 'm1');
    observed.push(await readCurrentState());
    await cluster.agent('m1').setLaunched('a.service');
    observed.push(await readCurrentState());

    expect(observed).toEqual(['inactive', 'inactive', 'loaded', 'launched']);
  });
});
