// Tests the commands that access machines: status, journal and ssh.
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { UnitReports } from '../../../src/api/extensions.js';
import type { MachineRunner } from '../../../src/fleetctl/cli/context.js';
import { FleetctlFixture } from '../../support/fleetctl-fixture.js';
import { useStore } from '../../support/store.js';

const client = useStore();
const reports: UnitReports = {
  status: ({ unit, machineId }) => Promise.resolve(`● ${unit} on ${machineId}\n`),
  log: ({ unit }, { lines }) => Promise.resolve(Readable.from([`${unit} ${lines}\n`])),
};
const ssh = 'ssh -o ConnectTimeout=10 -l core';
let fixture: FleetctlFixture;

/** Shares one cluster with two units among the tests of a `describe` block. */
function useUnits(options: Parameters<typeof FleetctlFixture.start>[1] = {}): void {
  beforeAll(async () => {
    fixture = await FleetctlFixture.start(client(), options);
    fixture.writeUnit('a.service', '/bin/a');
    fixture.writeUnit('g.service', '/bin/g', '[X-Fleet]\nGlobal=true\n');
    await fixture.run('start ./a.service ./g.service');
    await fixture.agent.waitUntilIdle();
  });
  afterAll(() => fixture.close());
}

describe('with a fleetd that serves status and logs', () => {
  useUnits({ reports });

  it.each([
    ['status a g', 0, '● a.service on m1\n\n● g.service on m1\n'],
    ['journal -n 3 a', 0, 'a.service 3\n'],
  ])('runs %s without ssh', async (line, code, stdout) => {
    expect(await fixture.run(line)).toEqual({ code, stdout, stderr: '', programs: [] });
  });

  it('uses ssh for other journalctl output formats', async () => {
    expect((await fixture.run('journal -o json a')).programs).toHaveLength(1);
  });

  it('exits with 3 from status for a stopped unit, as systemctl does', async () => {
    await fixture.run('stop a');

    expect((await fixture.run('status a')).code).toBe(3);
  });
});

describe('with a node that runs as local processes', () => {
  useUnits({ publicIp: '127.9.0.3' });

  it.each(['status a', 'ssh a'])(
    'does not run ssh for %s, because there is no sshd',
    async (line) => {
      const result = await fixture.run(line, { environment: { CORRAL_DIAL: '9.1' } });

      expect(result).toMatchObject({ code: 1, programs: [] });
      expect(result.stderr).toMatch(/^process nodes have no sshd, .+ corral exec\n$/);
    },
  );
});

describe('with a fleetd that serves no status or logs', () => {
  useUnits();

  it.each([
    ['status a', `${ssh} -- 10.0.0.3 systemctl status -l a.service`],
    [
      'journal --f --sudo --output=cat;ls --ssh-port 2222 a',
      `${ssh} -p 2222 -- 10.0.0.3 sudo journalctl --unit a.service --no-pager -n 10 --output 'cat;ls' -f`,
    ],
    ['ssh m uptime -p', `${ssh} -- 10.0.0.3 uptime -p`],
    ['ssh -A a', `${ssh} -A -- 10.0.0.3`],
    ['--ssh-username me ssh --unit a -- ls -l', `ssh -o ConnectTimeout=10 -l me -- 10.0.0.3 ls -l`],
    [
      '--tunnel= --known-hosts-file k --strict-host-key-checking=false ssh -m m1',
      'ssh -o ConnectTimeout=10 -o UserKnownHostsFile=k -o StrictHostKeyChecking=no -l core -- 10.0.0.3',
    ],
  ])('runs ssh for %s', async (line, program) => {
    expect((await fixture.run(line)).programs).toEqual([program]);
  });

  it('queries systemd directly on the local machine', async () => {
    const { programs } = await fixture.run('status a', { machineId: () => 'm1' });

    expect(programs).toEqual(['systemctl status -l a.service']);
  });

  it.each([
    ['ssh g', 'a global unit is on many machines'],
    ['ssh -m x', 'machine does not exist'],
    ['ssh -m m -u a', 'both machine and unit flags provided'],
    ['ssh m', 'found more than one machine'],
  ])('fails when %s does not identify one machine', async (line, reason) => {
    await fixture.cluster.addMachine('m2');

    const result = await fixture.run(line);

    expect([result.code, result.programs]).toEqual([1, []]);
    expect(result.stderr).toContain(reason);
  });
});

describe('with a custom MachineRunner', () => {
  useUnits();

  it.each([
    ['status a', 'm1: systemctl status -l a.service'],
    ['journal -o cat a', 'm1: journalctl --unit a.service --no-pager -n 10 --output cat'],
    ['ssh a ls -l', 'm1, shell: ls -l'],
    ['ssh m1', 'm1, shell: '],
  ])('runs %s without ssh', async (line, expected) => {
    const calls: string[] = [];
    const reach: MachineRunner = {
      run: (machine, argv) => Promise.resolve(6 + calls.push(`${machine}: ${argv.join(' ')}`)),
      shell: (machine, text) => Promise.resolve(6 + calls.push(`${machine}, shell: ${text}`)),
    };

    const { code, programs } = await fixture.run(line, { reach, machineId: () => 'm1' });

    expect([code, programs, calls]).toEqual([7, [], [expected]]);
  });

  it("rejects fd-forward, which would open a socket on the caller's machine", async () => {
    const reach: MachineRunner = { run: () => Promise.resolve(0), shell: () => Promise.resolve(0) };

    const result = await fixture.run(`fd-forward ${fixture.api.socket}`, { reach });

    expect(result).toMatchObject({ code: 1, stderr: 'fd-forward works only on a fleet machine\n' });
  });
});
