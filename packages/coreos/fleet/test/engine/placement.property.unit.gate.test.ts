// Property tests of unit placement on random clusters. The results are checked against brute-force
// rules that compare every pair of units.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { planScheduling } from '../../src/engine/scheduler.js';
import { desiredUnitsOn } from '../../src/engine/desired-units.js';
import type { SchedulingState, Job } from '../../src/model/snapshot.js';
import { applyTasks, buildCluster } from '../support/builders.js';

const requirementLines = [
  'Conflicts=a@*.service',
  'Conflicts=b.service',
  'Conflicts=*',
  'Conflicts=%p@*.service',
  'MachineMetadata=region=eu',
  'MachineMetadata=region=us',
  'MachineID=m2',
  'MachineOf=b.service',
  'MachineOf=c.service',
  'MachineOf=a@1.service',
  'MachineOf=none.service',
  'Replaces=b.service',
  'Replaces=c.service',
  'Global=true',
];
const names = ['a@1', 'a@2', 'a@3', 'b', 'c', 'd', 'e', 'f@'].map((name) => `${name}.service`);
const ids = ['m1', 'm2', 'm3'];

const clusterArbitrary = fc
  .record({
    machines: fc.dictionary(
      fc.constantFrom(...ids),
      fc.constantFrom({}, { region: 'eu' }, { region: 'us' }),
    ),
    units: fc.dictionary(
      fc.constantFrom(...names),
      fc.record({
        xFleet: fc.subarray(requirementLines, { maxLength: 3 }),
        on: fc.constantFrom(undefined, ...ids, 'gone'),
        state: fc.constantFrom('launched', 'launched', 'loaded', 'inactive'),
      }),
    ),
  })
  .map(({ machines, units }) => buildCluster(machines, units));

const options = {
  nowMs: 100_000,
  liveness: { storeAvailableSinceMs: 0, lastSeenMs: new Map() },
  agentTtlMs: 30_000,
  movesInMinority: false,
};

const runRound = (assignments: SchedulingState): SchedulingState =>
  applyTasks(assignments, planScheduling(assignments, { ...options, movesInMinority: true }).tasks);

const conflicts = (job: Job, other: Job): boolean =>
  job.name !== other.name &&
  (job.requirements.conflicts.some((pattern) => pattern.matches(other.name)) ||
    other.requirements.conflicts.some((pattern) => pattern.matches(job.name)));

const placedOn = ({ jobs }: SchedulingState, id: string): readonly Job[] =>
  [...jobs.values()].filter(({ target }) => target === id);

/** Returns the units that must share the job's machine, directly or indirectly. */
function requiredPeers(job: Job, { jobs }: SchedulingState): readonly Job[] {
  const reached = new Set([job]);
  for (const { requirements } of reached) {
    for (const peer of requirements.peers) {
      const other = jobs.get(peer);
      if (other !== undefined) reached.add(other);
    }
  }
  return [...reached];
}

/** A brute-force check of whether the unit can run on machine `id`. It ignores `Replaces=` and templates. */
function fits(job: Job, id: string, assignments: SchedulingState): boolean {
  const { machineId, metadata, peers } = job.requirements;
  const machine = assignments.machines.get(id);
  const unitsOnMachine = desiredUnitsOn(assignments, id, []);
  return (
    (machineId === undefined || machineId === id) &&
    [...metadata].every(([key, values]) => values.has(machine?.metadata.get(key) ?? '')) &&
    peers.every((peer) => unitsOnMachine.some(({ name }) => name === peer)) &&
    !unitsOnMachine.some((other) => conflicts(job, other)) &&
    !requiredPeers(job, assignments).some((other) => conflicts(job, other))
  );
}

it('never places conflicting units together, or any unit on an absent machine', async () => {
  await fc.assert(
    fc.property(clusterArbitrary, (before) => {
      const after = runRound(before);
      for (const job of after.jobs.values()) {
        if (job.target === undefined) continue;
        expect([...after.machines.keys()]).toContain(job.target);
        expect(placedOn(after, job.target).filter((other) => conflicts(job, other))).toEqual([]);
      }
    }),
    { numRuns: 1_000 },
  );
});

/** An edge case: e needs a@1, which needs b, but e also replaces b. */
const replacesIndirectPeer = buildCluster(
  { m1: {} },
  {
    'a@1.service': { xFleet: ['MachineOf=b.service'] },
    'b.service': { xFleet: ['Global=true'] },
    'e.service': { xFleet: ['MachineOf=a@1.service', 'Replaces=b.service'] },
  },
);

/** An edge case: a@3 needs b, which needs the global a@1, but a@3 also conflicts with a@1. */
const conflictsWithIndirectPeer = buildCluster(
  { m1: {} },
  {
    'a@1.service': { xFleet: ['Global=true'] },
    'a@3.service': { xFleet: ['Conflicts=a@*.service', 'MachineOf=b.service'] },
    'b.service': { xFleet: ['MachineOf=a@1.service'] },
  },
);

it('places every unit that fits within two rounds, and eventually stops moving units', async () => {
  await fc.assert(
    fc.property(clusterArbitrary, (before) => {
      const after = runRound(runRound(before));
      const waiting = [...after.jobs.values()].filter(
        ({ name, target, targetState, requirements }) =>
          target === undefined &&
          targetState !== 'inactive' &&
          !requirements.isGlobal &&
          name !== 'f@.service',
      );
      const isReplaced = ({ name }: Job): boolean =>
        [...after.jobs.values()].some(({ requirements }) =>
          requirements.replaces.some((pattern) => pattern.matches(name)),
        );
      const fittingMachines = waiting
        .filter((job) => !isReplaced(job))
        .flatMap((job) => [...after.machines.keys()].filter((id) => fits(job, id, after)));
      expect(fittingMachines).toEqual([]);
      // Allow more rounds, because a displaced unit may in turn displace another on its new machine.
      const settled = names.reduce(runRound, after);
      expect(runRound(settled)).toEqual(settled);
    }),
    { numRuns: 1_000, examples: [[replacesIndirectPeer], [conflictsWithIndirectPeer]] },
  );
});

/**
 * An edge case: evicting a@1 admits the global a@2, which pushes out the global b. The new unit a@3
 * conflicts only with b.
 */
const yieldsToAnotherGlobal = buildCluster(
  { m2: {} },
  {
    'a@1.service': { xFleet: ['Conflicts=%p@*.service', 'MachineOf=none.service'], on: 'm2' },
    'a@2.service': { xFleet: ['Conflicts=b.service', 'Global=true'] },
    'a@3.service': { xFleet: ['Conflicts=b.service'] },
    'b.service': { xFleet: ['Global=true'] },
  },
);

it('never displaces a global unit with a newly placed one', async () => {
  await fc.assert(
    fc.property(clusterArbitrary, (before) => {
      const after = runRound(before);
      const jobs = [...after.jobs].map(([name, job]): [string, Job] => {
        const isNew = before.jobs.get(name)?.target !== job.target;
        return [name, isNew ? { ...job, target: undefined } : job];
      });
      const withoutNew = { ...after, jobs: new Map(jobs) };
      for (const id of after.machines.keys()) {
        const unitsOnMachine = desiredUnitsOn(after, id, []).map(({ name }) => name);
        const unitsWithoutNew = desiredUnitsOn(withoutNew, id, []).map(({ name }) => name);
        expect(unitsWithoutNew.filter((name) => !unitsOnMachine.includes(name))).toEqual([]);
      }
    }),
    { numRuns: 1_000, examples: [[yieldsToAnotherGlobal]] },
  );
});

it('makes the same decisions regardless of the order of units and machines', async () => {
  await fc.assert(
    fc.property(clusterArbitrary, (before) => {
      const reversed = {
        ...before,
        machines: new Map([...before.machines].reverse()),
        jobs: new Map([...before.jobs].reverse()),
      };
      const [original, reordered] = [
        planScheduling(before, options),
        planScheduling(reversed, options),
      ];
      expect(reordered.tasks).toEqual(original.tasks);
      expect(reordered.unplaced).toEqual(original.unplaced);
    }),
  );
});
