// Tests applying a provider's network configuration. Only the machine target takes interfaces down
// and loads kernel modules first.
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ProgramResult } from '@corral/units';
import { expect, it } from 'vitest';
import { applyPlan } from '../../src/apply/apply.js';
import type { ApplyReport } from '../../src/apply/apply.js';
import { createMachineTarget } from '../../src/apply/machine-target.js';
import { planCloudConfig } from '../../src/apply/plan.js';
import { rootTarget } from '../../src/apply/root-target.js';
import type { Target } from '../../src/apply/target.js';
import { emptyConfig } from '../../src/config/decode.js';
import { convertNetconf } from '../../src/netconf/index.js';
import { fakeMachine } from '../support/program.js';
import { temporaryDir } from '../support/temporary-dir.js';

const interfacesFile = `iface bond0 inet dhcp
  bond-slaves eth0 eth1
  bond-mode 4
iface vlan7 inet static
  address 10.0.0.1
  netmask 255.0.0.0
  gateway none
  vlan_raw_device bond0`;

function apply(target: Target): Promise<ApplyReport> {
  const network = convertNetconf('debian', interfacesFile);
  return applyPlan(planCloudConfig(emptyConfig(), {}, { network }), target);
}

/** Creates a machine target with the given directories in /sys, and records the commands that it runs. */
function createMachine(
  root: string,
  sysDirs: readonly string[],
  fakeResult?: (line: string) => ProgramResult | undefined,
): { readonly target: Target; readonly commands: readonly string[] } {
  for (const dir of sysDirs) mkdirSync(join(root, 'sys', dir), { recursive: true });
  const { run, commands } = fakeMachine(root, fakeResult);
  return { target: createMachineTarget({ root, run }), commands };
}

it('takes existing interfaces down and loads modules before writing the units', async () => {
  using dir = temporaryDir();
  const { target, commands } = createMachine(dir.path, ['class/net/eth0', 'class/net/bond0']);

  const { lines, problems } = await apply(target);

  expect(commands).toEqual([
    'ip link set dev bond0 down',
    'ip link set dev eth0 down',
    'modprobe 8021q',
    'modprobe bonding mode=4',
    'systemctl restart -- systemd-networkd.service',
    'systemctl daemon-reload',
    'systemctl restart -- systemd-networkd.service',
  ]);
  expect(lines.slice(0, 6)).toEqual([
    'Taking down interface "bond0"',
    'Taking down interface "eth0"',
    'Probing LKM "8021q" ("8021q")',
    'Probing LKM "bonding" ("bonding mode=4")',
    'Result of "restart" on "systemd-networkd.service": done',
    'Wrote file /run/systemd/network/01-bond0.netdev to filesystem',
  ]);
  expect(problems).toEqual(['interface vlan7: "gateway none" is not supported and is ignored']);
});

it('skips loaded modules, and continues if an interface cannot be taken down', async () => {
  using dir = temporaryDir();
  const existingSysDirs = ['class/net/eth0', 'module/8021q', 'module/bonding'];
  const { target, commands } = createMachine(dir.path, existingSysDirs, (line) =>
    line.startsWith('ip ') ? { code: 2, output: 'not permitted\n' } : undefined,
  );

  const { problems } = await apply(target);

  expect(commands.filter((line) => line.startsWith('modprobe'))).toEqual([]);
  expect(problems).toContain('taking down interface "eth0" failed: not permitted');
  expect(existsSync(join(dir.path, 'run/systemd/network/02-eth0.network'))).toBe(true);
});

it('fails if a kernel module cannot be loaded', async () => {
  using dir = temporaryDir();
  const { target } = createMachine(dir.path, [], (line) =>
    line.startsWith('modprobe') ? { code: 1, output: 'no such module' } : undefined,
  );

  await expect(apply(target)).rejects.toThrow(
    expect.objectContaining({
      code: 'E_APPLY',
      message: 'loading the kernel module 8021q failed: no such module',
    }),
  );
});

it('with -root, writes the units and only logs the ip and modprobe commands', async () => {
  using dir = temporaryDir();

  const { lines } = await apply(rootTarget({ root: dir.path }));

  expect(lines).toContain(
    'Interfaces are not changed with -root. On the machine, run: ip link set dev eth0 down',
  );
  expect(lines).toContain(
    'Kernel modules are not loaded with -root. On the machine, run: modprobe bonding mode=4',
  );
  expect(existsSync(join(dir.path, 'run/systemd/network/00-vlan7.network'))).toBe(true);
});

it('adds no steps for an empty network configuration', () => {
  const network = convertNetconf('debian', '');

  expect(planCloudConfig(emptyConfig(), {}, { network })).toEqual(
    planCloudConfig(emptyConfig(), {}),
  );
});
