// Tests faults that cannot be injected or healed, and faults on `client` for a node without etcd.
import { linksBetween } from '@corral/check';
import type { Fault } from '@corral/check';
import { ClusterError } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import { ClientProxies } from '../../../src/nodes/client-proxy/client-proxies.js';
import { createFaultFixture } from '../../support/fault-fixture.js';
import type { FaultFixture } from '../../support/fault-fixture.js';
import { testPlan } from '../../support/plan.js';

const cut = { kind: 'cut', links: [{ from: 'n1', to: 'n2' }] } as const;
const reject = (message: string) => () => Promise.reject(new Error(message));

/** Makes every change to the links from `from` fail. Returns a function that repairs them. */
function breakLinks({ runtime }: FaultFixture, from: string): () => void {
  const setLink = runtime.setLink.bind(runtime);
  runtime.setLink = (link, rule) =>
    link.from === from
      ? Promise.reject(new Error(rule === healthyLinkRule ? 'cannot clear' : 'cannot set'))
      : setLink(link, rule);
  return () => void (runtime.setLink = setLink);
}

describe('a fault on `client` for a worker without etcd', () => {
  const publish = [{ target: 'w1', port: 80 }] as const;
  const links = [{ from: 'client', to: 'w1' }];

  it('is accepted by the client proxies, although none serves that node', async () => {
    const { plan } = await createFaultFixture();
    const proxies = new ClientProxies({ plan, logger: new RecordingLog() });

    await expect(proxies.setRule(links[0]!, healthyLinkRule)).resolves.toBeUndefined();
  });

  it.for([
    { runtime: 'process', published: true, reached: ['the published ports of w1'], missed: [] },
    { runtime: 'docker', published: false, reached: ['client containers'], missed: ['w1'] },
    {
      runtime: 'docker',
      published: true,
      reached: ['client containers', 'the published ports of w1'],
      missed: [],
    },
  ] as const)('reaches $reached on $runtime nodes', async ({ runtime, published, ...expected }) => {
    const fixture = await createFaultFixture({ runtime, publish });
    const { faults } = fixture;
    Object.assign(fixture.runtime, {
      hasClientContainers: () => Promise.resolve(runtime === 'docker'),
    });

    const { reach } = await faults.inject({ kind: 'refuse', links, published }, 0);

    expect({ ...reach, missed: reach?.missed.map(({ node }) => node) }).toEqual(expected);
  });

  it('names only the nodes whose etcd it reaches', async () => {
    const { faults } = await createFaultFixture();

    await faults.inject({ kind: 'cut', links: linksBetween(['client'], ['n1', 'n2', 'w1']) }, 0);
    await faults.healNode('n1');

    expect(faults.list()[0]?.reach?.reached).toEqual(["the host's clients of etcd on n2"]);
  });

  it.for([
    { kind: 'cut', overrides: { publish }, remedy: 'add --published, or' },
    { kind: 'cut', overrides: { publish, runtime: 'docker' }, remedy: 'add --published, or' },
    { kind: 'reset', overrides: {}, remedy: 'after publishing the port' },
  ] as const)('is rejected if a $kind would reach nothing', async ({ kind, overrides, remedy }) => {
    const { faults, runtime } = await createFaultFixture(overrides);

    await expect(faults.inject({ kind, links }, 0)).rejects.toMatchObject({
      code: 'E_FAULT_UNAVAILABLE',
      message: expect.stringContaining('no etcd serves clients on w1') as unknown,
      remedies: [expect.stringContaining(remedy)],
    });

    expect([...faults.list(), ...runtime.rules, ...runtime.resets]).toEqual([]);
  });
});

describe('a link fault between process nodes that run units but no member', () => {
  const spec = { kind: 'cut', links: linksBetween(['w1'], ['w2']) } as const;

  async function createFixture(): Promise<FaultFixture> {
    const fixture = await createFaultFixture(testPlan({ central: 1, workers: 2 }));
    const info = await fixture.node('w2').inspect();
    const units = [{ name: 'app.service', state: 'active' }];
    fixture.node('w2').inspect = () => Promise.resolve({ ...info, units, pid: 1 });
    return fixture;
  }

  it('is rejected before it acts', async () => {
    const { faults, runtime } = await createFixture();

    await expect(faults.inject(spec, 0)).rejects.toMatchObject({
      code: 'E_FAULT_UNAVAILABLE',
      remedies: ['use container nodes: --runtime docker'],
    });

    expect([...faults.list(), ...runtime.rules]).toEqual([]);
  });

  it('is injected with `allowMisses`', async () => {
    const { controller } = await createFixture();

    const { reach } = await controller.inject(spec, 0, { allowMisses: true });

    expect(reach?.missed).toMatchObject([{ node: 'w2', units: ['app.service'] }]);
  });
});

describe('a fault whose injection fails', () => {
  it('stays listed if its rollback fails too, and reports both errors', async () => {
    const fixture = await createFaultFixture();
    const { faults, runtime } = fixture;
    breakLinks(fixture, 'n1');

    await expect(
      faults.inject({ kind: 'cut', links: linksBetween(['n1'], ['n2']) }, 0),
    ).rejects.toThrow(/^cannot set\nthe rollback failed too, .*: cannot clear$/);

    expect(faults.list()).toMatchObject([{ spec: { kind: 'cut' } }]);
    expect(runtime.rules.get('n2>n1')).toEqual(healthyLinkRule);
  });

  it('is rolled back on the nodes whose clock it has shifted', async () => {
    const { faults, node } = await createFaultFixture();
    vi.spyOn(node('n2').machine, 'setRule').mockRejectedValueOnce(new Error('read-only'));

    await expect(faults.inject({ kind: 'clock', node: 'n1,n2', offsetMs: 5 }, 0)).rejects.toThrow(
      'read-only',
    );

    expect(faults.list()).toEqual([]);
    expect(node('n1').machine.rule.clockOffsetMs).toBe(0);
  });

  it.for(['kill', 'pause', 'stop'] as const)(
    'starts the nodes that a %s took down',
    async (kind) => {
      const { faults, node, states } = await createFaultFixture();
      const error = new Error('not permitted');
      Object.assign(node('n2'), { [kind]: () => Promise.reject(error) });

      await expect(faults.inject({ kind, node: 'n1,n2' }, 0)).rejects.toBe(error);

      expect(faults.list()).toEqual([]);
      expect(states()).toBe('running running running running');
    },
  );

  it('starts a node whose unsynced data could not be dropped', async () => {
    const { faults, node } = await createFaultFixture();
    node('n1').machine.loseUnsyncedData = reject('no journal');

    await expect(faults.inject({ kind: 'power-loss', node: 'n1' }, 0)).rejects.toThrow(
      'no journal',
    );

    expect([faults.list(), node('n1').state]).toEqual([[], 'running']);
  });

  it.for([{ healed: ['n1'] }, { healed: ['n1', 'n2'] }])(
    'does not heal $healed again if that happened meanwhile',
    async ({ healed }) => {
      const fixture = await createFaultFixture();
      const { faults, clock, node } = fixture;
      node('n1').machine.loseUnsyncedData = () => clock.sleep(10).then(reject('no journal'));
      const start = vi.spyOn(node('n1'), 'start');
      const injection = faults.inject({ kind: 'power-loss', node: 'n1,n2' }, 1_000);
      const failure = expect(injection).rejects.toThrow(/^no journal$/);
      await clock.advance(1);

      await Promise.all([
        ...healed.map((name) => faults.healNode(name)),
        clock.advance(9),
        failure,
      ]);

      expect(start).toHaveBeenCalledOnce();
      expect(fixture.events.map(({ kind }) => kind)).toEqual(['fault', 'healed', 'healed']);
    },
  );

  it('records no healing if it took down no running node', async () => {
    const { faults, node, events } = await createFaultFixture();
    await faults.inject({ kind: 'pause', node: 'n1' }, 0);
    node('n2').kill = reject('not permitted');

    await expect(faults.inject({ kind: 'kill', node: 'n1,n2' }, 0)).rejects.toThrow('permitted');

    expect(events.at(-1)).toEqual({ kind: 'fault', fault: 2, spec: { kind: 'kill', node: 'n1' } });
  });

  it('stays listed for a node that was down before, or that does not start', async () => {
    const { faults, node, states, listSpecs } = await createFaultFixture();
    await faults.inject({ kind: 'pause', node: 'n1' }, 0);
    node('n2').startError = new Error('no such program');
    node('w1').kill = reject('not permitted');

    await expect(faults.inject({ kind: 'kill', node: 'n1,n2,n3,w1' }, 0)).rejects.toThrow(
      /not permitted\nthe rollback failed too.*no such program/,
    );

    expect(listSpecs()).toEqual([{ kind: 'kill', node: 'n1,n2' }]);
    expect(states()).toBe('killed killed running running');
  });
});

describe('a fault that is rejected or has no effect', () => {
  it.for([
    { spec: { kind: 'pause', node: 'n1,n3' }, message: 'cannot pause n1,n3: n3 is killed' },
    { spec: { kind: 'pause', node: 'n3' }, message: /^n3 is killed/ },
    { spec: { kind: 'kill', node: 'n1', unit: 'a.service' }, message: 'takes no duration' },
  ] as const)('leaves no trace after "$message"', async ({ spec, message }) => {
    const { faults, node, events } = await createFaultFixture();
    await node('n3').kill();

    await expect(faults.inject(spec, 1)).rejects.toThrow(message);

    expect(events).toEqual([]);
  });

  it('records no event for a `no-leader` fault on a single member', async () => {
    const { faults, events } = await createFaultFixture(testPlan());

    await expect(faults.inject({ kind: 'no-leader' }, 0)).rejects.toThrow('only one central node');

    expect(events).toEqual([]);
  });

  it('records no event for the kill of a unit that failed everywhere', async () => {
    const { faults, node, events } = await createFaultFixture();
    const [target] = await node('n1').unitFaults.listTargets();
    node('n1').unitFaults.listTargets = () => Promise.resolve([{ ...target!, kill: reject('no') }]);

    await expect(faults.inject({ kind: 'kill', node: 'n1', unit: 'a.service' }, 0)).rejects.toThrow(
      /^no$/,
    );

    expect(events).toEqual([]);
  });

  it('verifies that a `no-leader` fault has cut the links', async () => {
    const { faults, runtime } = await createFaultFixture();
    runtime.ineffectiveLinks.add('n1>n2').add('n2>n1');

    await expect(faults.inject({ kind: 'no-leader' }, 0)).rejects.toThrow('had no effect');
  });

  it('says so if it was healed while it was verified', async () => {
    const { faults, runtime } = await createFaultFixture();
    runtime.probeLink = () => faults.healAll().then(() => 'passes');

    await expect(faults.inject(cut, 0)).rejects.toThrow('healed before it could be verified');
  });
});

describe('a fault that cannot be healed', () => {
  const cases: readonly { spec: Fault; breakHealing: (fixture: FaultFixture) => unknown }[] = [
    { spec: cut, breakHealing: (fixture) => breakLinks(fixture, 'n1') },
    { spec: { kind: 'no-leader' }, breakHealing: (fixture) => breakLinks(fixture, 'n1') },
    {
      spec: { kind: 'discovery' },
      breakHealing: ({ runtime }) => (runtime.discovery.start = reject('cannot listen')),
    },
    {
      spec: { kind: 'kill', node: 'n1' },
      breakHealing: ({ node }) => (node('n1').start = reject('cannot start')),
    },
    {
      spec: { kind: 'clock', node: 'n1', offsetMs: 1 },
      breakHealing: ({ node }) => (node('n1').machine.setRule = reject('cannot write')),
    },
    {
      spec: { kind: 'pause', node: 'n1', unit: 'a.service' },
      breakHealing: ({ node }) => (node('n1').unitFaults.resume = reject('cannot resume')),
    },
  ];

  it.for(cases)('stays listed, and lets the other faults heal: $spec', async (testCase) => {
    const fixture = await createFaultFixture();
    const { controller, node, listSpecs } = fixture;
    await controller.inject(testCase.spec, 0);
    await controller.inject({ kind: 'kill', node: 'w1' }, 0);
    testCase.breakHealing(fixture);

    await expect(controller.heal({})).rejects.toThrow(/^cannot/);
    expect([listSpecs(), node('w1').state]).toEqual([[testCase.spec], 'running']);

    await expect(controller.heal({})).rejects.toThrow(/^cannot/);
    expect(listSpecs()).toEqual([testCase.spec]);
  });

  it('is reported beside the others, with the code and remedies of the first', async () => {
    const { faults, node } = await createFaultFixture();
    const fields = { details: { log: [] }, remedies: ['free the port'] as const };
    node('n1').startError = new ClusterError('E_PORT_TAKEN', 'first', fields);
    node('n2').startError = new Error('second');
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);
    await faults.inject({ kind: 'kill', node: 'n2' }, 0);

    await expect(faults.healAll()).rejects.toMatchObject({
      code: 'E_PORT_TAKEN',
      message: 'first\nsecond',
      ...fields,
    });
  });

  it('does not keep a reset from starting the killed nodes', async () => {
    const fixture = await createFaultFixture();
    const { controller, states, listSpecs } = fixture;
    await controller.inject(cut, 0);
    await controller.inject({ kind: 'kill', node: 'w1' }, 0);
    breakLinks(fixture, 'n1');

    await expect(controller.reset(new AbortController().signal)).rejects.toThrow('cannot clear');

    expect([listSpecs(), states()]).toEqual([[cut], 'running running running running']);
  });

  it('keeps its expiry if only one of its nodes fails to heal', async () => {
    const { faults, node } = await createFaultFixture();
    const { until } = await faults.inject({ kind: 'kill', node: 'n1,n2' }, 1_000);
    node('n1').startError = new Error('cannot start');

    await expect(faults.healNode('n1')).rejects.toThrow('cannot start');

    expect(faults.list()).toMatchObject([{ spec: { node: 'n2,n1' }, until }]);
  });

  it('is only logged when its node is removed', async () => {
    const fixture = await createFaultFixture();
    await fixture.faults.inject({ kind: 'kill', node: 'w1' }, 0);
    await fixture.faults.inject(cut, 0);
    breakLinks(fixture, 'n1');

    await fixture.faults.releaseLinks('n1');

    expect(fixture.log.lines).toMatchObject([{ fields: { node: 'n1', error: 'cannot clear' } }]);
  });

  it('does not fail the healing of a node that it spares', async () => {
    const fixture = await createFaultFixture();
    await fixture.faults.inject({ kind: 'cut', links: linksBetween(['n1', 'n3'], ['n2']) }, 0);
    breakLinks(fixture, 'n1');

    await expect(fixture.faults.healNode('n3')).resolves.toBeUndefined();
  });

  it('keeps its place in the list, loses its expiry, and heals once the cause is gone', async () => {
    const fixture = await createFaultFixture();
    const { faults, runtime } = fixture;
    await faults.inject(cut, 1_000);
    await faults.inject({ kind: 'pause', node: 'w1' }, 0);
    const repair = breakLinks(fixture, 'n1');

    await expect(faults.heal(1)).rejects.toThrow('cannot clear');
    expect(faults.list()).toMatchObject([{ id: 1, until: null }, { id: 2 }]);

    repair();
    await faults.healAll();
    expect(runtime.rules.get('n1>n2')).toEqual(healthyLinkRule);
  });

  it('is listed only for the nodes that could not be healed', async () => {
    const fixture = await createFaultFixture();
    const { faults, node } = fixture;
    const links = linksBetween(['n1', 'n2'], ['client'], { oneWay: true });
    await faults.inject({ kind: 'cut', links }, 0);
    await faults.inject({ kind: 'pause', node: 'n3,w1' }, 0);
    breakLinks(fixture, 'n1');
    node('w1').startError = new Error('cannot resume');

    await Promise.allSettled([faults.healNode('n1'), faults.healNode('n2'), faults.heal(2)]);

    expect(faults.list()).toMatchObject([
      { spec: { links: [links[0]] }, reach: { reached: ["the host's clients of etcd on n1"] } },
      { spec: { node: 'w1' }, reach: { reached: ['all processes of w1'] } },
    ]);
  });
});
