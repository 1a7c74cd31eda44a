import { describe, expect, it } from 'vitest';
import { planCloudConfig } from '../../src/apply/plan.js';
import type { Step } from '../../src/apply/plan.js';
import { planBody, parseBody } from '../support/cloud-config.js';

/** Summarizes each step in one line, omitting the unmask steps of the four implicit units. */
function summarize(steps: readonly Step[]): string[] {
  const implicitUnitPattern = /\/(etcd|etcd2|fleet|locksmithd)\.service$/;
  return steps.flatMap((step) => {
    if (step.kind === 'unmask' && implicitUnitPattern.test(step.path)) return [];
    if (step.kind === 'file') return [`file ${step.path} ${step.mode.toString(8)}`];
    if (step.kind === 'unit-command') return [`${step.command} ${step.unit}`];
    if (step.kind === 'enable') return [`enable ${step.unit}`];
    if (step.kind === 'mask' || step.kind === 'unmask') return [`${step.kind} ${step.path}`];
    return [step.kind === 'note' ? step.text : step.kind];
  });
}

describe('planning items that can fail', () => {
  it('reports each invalid item to onFailure, and plans the others', () => {
    const { config } = parseBody(
      'manage_etc_hosts: true\nwrite_files:\n' +
        '  - {content: a}\n  - {path: /b, encoding: rot}\n  - {path: /c, permissions: x}\n' +
        '  - {path: /d}\ncoreos:\n  update: {reboot-strategy: bad}\n  units:\n' +
        '    - {name: a/b.service, content: x, command: start}\n' +
        '    - {name: c.service, content: x, command: jump}\n' +
        '    - {name: d.service, content: x, command: start}\n',
    );
    const failures: string[] = [];

    const onFailure = ({ message }: Error): unknown => failures.push(message);
    const steps = planCloudConfig(config, {}, { onFailure });

    expect(summarize(steps)).toEqual([
      'file /d 644',
      'file /etc/systemd/system/c.service 644',
      'file /etc/systemd/system/d.service 644',
      'daemon-reload',
      'start d.service',
    ]);
    expect(failures).toEqual([
      'line 4: "" is not a file path. Use path: /DIR/NAME',
      'Unable to decode /b (Unsupported encoding "rot")',
      'Unable to parse file permissions "x" as integer (/c)',
      expect.stringContaining('invalid value "bad"'),
      'Invalid option to manage_etc_hosts',
      'line 11: unit "a/b.service": a unit\'s name must be a file name without "/"',
      'line 12: unit "c.service": Unsupported systemd command "jump"',
    ]);
  });

  it('plans SSH key imports last, so that a slow server delays no other step', () => {
    const steps = planBody(
      'hostname: h\nusers:\n  - name: a\n    coreos-ssh-import-github: b\n' +
        'coreos: {units: [{name: a.service, command: start}]}\n',
    );

    expect(summarize(steps).slice(0, 2)).toEqual(['hostname', 'user']);
    expect(steps.at(-1)).toEqual({
      kind: 'import-keys',
      user: 'a',
      line: 4,
      from: { kind: 'github', user: 'b' },
    });
  });
});

describe('planCloudConfig', () => {
  it('installs all units and reloads systemd before running any unit command', () => {
    const steps = planBody(
      'coreos:\n  units:\n' +
        '    - {name: b.service, content: x, command: start, drop-ins: [{name: 1.conf, content: y}]}\n' +
        '    - {name: 10-a.network, content: z, command: start, enable: true}\n' +
        '    - {name: a.service, command: restart, runtime: true, enable: true}\n' +
        '    - {command: start}\n',
    );

    expect(summarize(steps)).toEqual([
      'file /etc/systemd/system/b.service 644',
      'file /etc/systemd/system/b.service.d/1.conf 644',
      'file /etc/systemd/network/10-a.network 644',
      'Skipping enable for network-like unit "10-a.network"',
      'unmask /run/systemd/system/a.service',
      'enable a.service',
      'Skipping unit without name',
      'daemon-reload',
      'restart systemd-networkd.service',
      'start b.service',
      'restart a.service',
    ]);
  });

  it('plans no steps for a drop-in that lacks a name or content', () => {
    const steps = planBody(
      'coreos:\n  units:\n    - {name: a.service, drop-ins: [{name: x}, {content: y}]}\n',
    );

    expect(summarize(steps)).toEqual([]);
  });

  it('masks and stops locksmithd if the reboot strategy is off', () => {
    const steps = planBody(
      'coreos:\n  update: {reboot-strategy: off, group: beta}\n  units: [{name: x.service, command: start}]\n',
    );

    expect(summarize(steps)).toEqual([
      'update-conf',
      'mask /run/systemd/system/locksmithd.service',
      'start x.service',
      'stop locksmithd.service',
      'restart update-engine.service',
    ]);
  });

  it.each([
    ['reboot-strategy: etcd-lock', 'locksmithd'],
    ['server: http://s/', 'update-engine'],
  ])('for the update setting %s, restarts %s', (setting, unit) => {
    const steps = planBody(`coreos: {update: {${setting}}}\n`);

    expect(summarize(steps)).toEqual(['update-conf', `restart ${unit}.service`]);
  });

  it.each([
    ['name: a.service, command: start', 'start a.service'],
    ['name: etcd.service, command: stop', 'stop etcd.service'],
    ['name: etcd.service, mask: true', 'mask /etc/systemd/system/etcd.service'],
    ['name: etcd.service, content: x', 'file /etc/systemd/system/etcd.service 644'],
  ])('does not redirect the unit {%s} of an etcd 0.4 config to etcd2', (unit, step) => {
    const { config } = parseBody(`coreos: {units: [{${unit}}]}\n`);

    expect(summarize(planCloudConfig({ ...config, isForOldEtcd: true }, {}))).toContain(step);
  });

  it('attributes the translated etcd 0.4 settings to the line of their section', () => {
    const steps = planBody(
      'coreos:\n  etcd: {name: a}\n  units: [{name: etcd.service, command: start}]\n',
    );

    const path = '/run/systemd/system/etcd2.service.d/20-cloudinit.conf';
    expect(steps).toContainEqual(expect.objectContaining({ path, line: 3 }));
  });

  it("neither enables nor masks a provider's network units", () => {
    const files = [{ name: 'a.network', content: 'x' }];
    const network = { files, interfaces: [], modules: [], problems: [] };

    expect(summarize(planCloudConfig(parseBody('').config, {}, { network }))).toEqual([
      'restart systemd-networkd.service',
      'file /run/systemd/network/a.network 644',
      'unmask /run/systemd/network/a.network',
      'daemon-reload',
      'restart systemd-networkd.service',
    ]);
  });

  it('parses permissions as octal, and drops special bits such as setuid', () => {
    const steps = planBody(
      'write_files:\n  - {path: /a, permissions: 744}\n  - {path: b/../c, permissions: "04755"}\n  - {path: /d}\n',
    );

    expect(summarize(steps)).toEqual(['file /a 744', 'file /c 755', 'file /d 644']);
  });

  it('does not update /etc/environment if write_files contains it', () => {
    const body = 'write_files: [{path: /etc/./environment, content: a}]\n';

    const steps = planBody(body, { privateIpv4: '10.0.0.1' });

    expect(steps.some(({ kind }) => kind === 'environment')).toBe(false);
  });

  it('writes the flannel options file and oem-release in their exact formats', () => {
    const steps = planBody(
      'coreos:\n  flannel: {etcd-prefix: /x, interface: eth0}\n  oem: {id: a, name: \'b "c"\'}\n',
    );

    const texts = steps.flatMap((step) => (step.kind === 'file' ? [step.bytes.toString()] : []));
    expect(texts).toEqual([
      'ID=a\nVERSION_ID=\nNAME="b \\"c\\""\nHOME_URL=""\nBUG_REPORT_URL=""\n',
      'FLANNELD_ETCD_PREFIX=/x\nFLANNELD_IFACE=eth0',
    ]);
  });

  it.each([
    [
      'write_files: [{path: /a, permissions: pants}]',
      'Unable to parse file permissions "pants" as integer (/a)',
    ],
    [
      'write_files: [{path: /a, encoding: rot}]',
      'Unable to decode /a (Unsupported encoding "rot")',
    ],
    ['write_files: [{content: a}]', 'line 2: "" is not a file path. Use path: /DIR/NAME'],
    ['write_files: [{path: /a/..}]', 'line 2: "/a/.." is not a file path. Use path: /DIR/NAME'],
    ['manage_etc_hosts: true', 'Invalid option to manage_etc_hosts'],
    [
      'coreos: {update: {reboot-strategy: bad}}',
      'invalid value "bad" for option "RebootStrategy" (valid options: "^(best-effort|etcd-lock|reboot|off)$")',
    ],
    [
      'coreos:\n  units:\n    - {name: a.service, command: jump}',
      'line 4: unit "a.service": Unsupported systemd command "jump"',
    ],
    [
      'coreos:\n  units:\n    - {name: ../../.., mask: true}',
      'line 4: unit "../../..": a unit\'s name must be a file name without "/"',
    ],
    [
      'coreos:\n  units:\n    - {name: .., mask: true}',
      'line 4: unit "..": a unit\'s name must be a file name without "/"',
    ],
    [
      'coreos:\n  units:\n    - {name: a.service, drop-ins: [{name: ../x, content: y}]}',
      'line 4: unit "a.service": the drop-in "../x" needs a file name without "/"',
    ],
  ])('rejects %s', (body, message) => {
    const expectedError = expect.objectContaining({ code: 'E_APPLY', message }) as Error;
    expect(() => planBody(`${body}\n`)).toThrow(expectedError);
  });
});
