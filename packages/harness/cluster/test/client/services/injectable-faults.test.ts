// Tests which checks are refused because their cluster cannot get a power loss.
import type { ServiceLayout } from '@corral/check/service';
import { describe, expect, it } from 'vitest';
import {
  requireComposeDisks,
  requireInjectableFaults,
} from '../../../src/client/services/injectable-faults.js';
import type { FaultSelection } from '../../../src/client/services/injectable-faults.js';

const refusal = (reason: string, remedy: string, faults: string): unknown =>
  expect.objectContaining({
    code: 'E_FAULT_UNAVAILABLE',
    message: expect.stringMatching(`^cannot inject power-loss .*${reason}`) as string,
    remedies: [expect.stringContaining(remedy), expect.stringContaining(`--faults ${faults}, or`)],
  });

/** `output` is what the first node prints about the layer of its container. */
function check(plan: object, overrides: Partial<ServiceLayout>, selection = {}, output = '') {
  const nodes = ['w1', 'w2'];
  const layout = {
    unit: 'db.service',
    nodesByUnit: { 'db.service': nodes },
    services: [{ name: 'db', unit: 'db.service', nodes, group: '', mustRun: true }],
    targets: nodes,
    clientNodes: nodes,
    diskTargets: nodes,
    others: [],
    central: [],
    ...overrides,
  };
  const exec = () => Promise.resolve({ code: 0, stdout: output, stderr: '' });
  return requireInjectableFaults({ plan, exec } as never, layout, selection);
}

describe('a Compose project without disks', () => {
  const project = { compose: ['compose.yaml'], disk: [] };

  it.for([
    [undefined, 'kill,kill-unit,pause,partition,ip-change'],
    [['pause', 'power-loss'], 'pause'],
  ] as const)('is not checked with the faults %j', async ([faults, others]) => {
    const error = refusal('rootless', 'not rootless', others);

    expect(() => requireComposeDisks(project, { faults })).toThrow(error);
    await expect(check(project, {}, { faults })).rejects.toEqual(error);
  });

  it('is rejected before the boot only for a fault that needs a disk', () => {
    expect(() => {
      requireComposeDisks(project, { faults: ['kill', 'pause'] });
      requireComposeDisks(project, { schedule: 'schedule.json' });
      requireComposeDisks({ ...project, disk: ['worker=/volumes'] }, {});
      requireComposeDisks({}, {});
    }).not.toThrow();
  });
});

describe('a Compose project with disks', () => {
  const toPlan = (layout: number) => ({ name: 'shop', compose: { layout }, disk: [{}] });
  const others = 'kill,kill-unit,pause,partition,ip-change';

  it.for([
    [2, '', 'an older release', 'corral up shop --recreate'],
    [3, '\n', 'overlay2', 'ext4'],
  ] as const)(
    'gets no default check if its layers are on no disk (layout %i)',
    async ([layout, output, reason, remedy]) => {
      await expect(check(toPlan(layout), { isCompose: true }, {}, output)).rejects.toEqual(
        refusal(reason, remedy, others),
      );
    },
  );

  it('gets one otherwise', async () => {
    await expect(check(toPlan(3), { isCompose: true })).resolves.toBeUndefined();
  });
});

describe('a unit without a disk', () => {
  it.for([
    [undefined, 'kill,kill-unit,pause,partition'],
    ['process nodes', 'kill,kill-unit,pause'],
  ])('gets no default check of its data (%s)', async ([partitionLimit, others = '']) => {
    await expect(check({}, { diskTargets: [], partitionLimit })).rejects.toEqual(
      refusal('no node of db.service has a disk', 'disk: [w1=', others),
    );
  });

  it.for<FaultSelection>([{ faults: ['kill'] }, { schedule: {} }, { probes: [{}] }])(
    'is checked with %j',
    async (selection) => {
      await expect(check({}, { diskTargets: [] }, selection)).resolves.toBeUndefined();
    },
  );
});
