// Prepares a process node's root directory at the start of a boot. It writes the operating system's
// files and the cluster's settings, and then applies the user's cloud-config.
import { join } from 'node:path';
import { removeTree } from '@corral/kit';
import * as installedCloudinit from '@corral/cloudinit';
import type { Supervisor, UnitCommand } from '@corral/units';
import { loadCode } from '../../model/installation/code-files.js';
import { renderCloudConfig, prefixWithFile } from '../../model/plan/cloud-config.js';
import { listOptionDropIns } from '../../model/store-settings/component-options.js';
import { storeCommand } from '../../model/installation/store-command.js';
import {
  fleetSettings,
  fleetSettingsPath,
} from '../../model/store-settings/fleet-and-locksmith.js';
import { storeDropIn, storeDropInPath } from '../../model/store-settings/store-unit.js';
import { writeManagedFile } from './sandbox/node-root.js';
import { ensureDirInRoot } from './sandbox/mount-points.js';
import { ignoredCodeWarnings, nodeDevDir } from './environment/mapping.js';
import type { ProcessNodeOptions } from './node-options.js';
import { fleetDropIn, fleetDropInPath } from './environment/node-environment.js';
import { writeInRoot, writeShippedFiles, writeShippedUnits } from './system-files.js';

type ConfigureResult = {
  readonly commands: readonly UnitCommand[];
  /** The parts of the cloud-config that could not be applied, and warnings about ignored development code. */
  readonly failures: readonly string[];
};

export async function configureNode(
  options: ProcessNodeOptions,
  supervisor: Supervisor,
): Promise<ConfigureResult> {
  const { node, plan, programs, logger, root } = options;
  writeBaseSystem(options);
  const { applyPlan, parseUserData, planCloudConfig, rootTarget } = await loadCode(
    nodeDevDir(root),
    'coreos-cloudinit',
    installedCloudinit,
  );
  const userData = parseUserData(renderCloudConfig(node));
  if (userData.kind !== 'cloud-config') return { commands: [], failures: [] };
  const addresses = { privateIpv4: node.address, publicIpv4: node.address };
  // Collect the cloud-config's unit commands instead of running them now. `Supervisor.boot` later
  // starts their units together with the other units of the boot.
  const commands: UnitCommand[] = [];
  const target = rootTarget({
    root,
    units: {
      daemonReload: () => supervisor.daemonReload(),
      enable: (unit, enableOptions) => supervisor.enable(unit, enableOptions),
      command: (command, unit) => {
        commands.push({ command, unit });
        return Promise.resolve('done');
      },
    },
  });
  const failures: string[] = [];
  // A failing step does not stop the others. Planning failures are ignored here, because they were
  // reported earlier.
  const steps = planCloudConfig(userData.config, addresses, { onFailure: () => undefined });
  const onFailure = ({ message }: Error): void => {
    failures.push(prefixWithFile(node.cloudConfig.file, message));
    logger.warn(message, { node: node.name });
  };
  const report = await applyPlan(steps, target, { onFailure });
  for (const problem of report.problems) logger.warn(problem, { node: node.name });
  return { commands, failures: [...failures, ...ignoredCodeWarnings(root, programs, plan.name)] };
}

export function writeSettings({ plan, node, nodes, root }: ProcessNodeOptions): void {
  writeInRoot(root, storeDropInPath, storeDropIn(node, storeCommand(plan, node, nodes())));
  for (const { path, text } of listOptionDropIns(node)) writeInRoot(root, path, text);
}

/** Clears /run, as a boot does, and writes the files that exist before the cloud-config is applied. */
function writeBaseSystem(options: ProcessNodeOptions): void {
  const { node, root } = options;
  removeTree(join(root, 'run'));
  writeShippedUnits(root);
  writeShippedFiles(root, {
    '/etc/machine-id': `${node.machineId}\n`,
    '/etc/hostname': `${node.hostname}\n`,
  });
  writeSettings(options);
  writeInRoot(root, fleetDropInPath, fleetDropIn());
  for (const [path, text] of Object.entries(flannelFiles(node.address))) {
    writeInRoot(root, path, text);
  }
  writeManagedFile(root, fleetSettingsPath, fleetSettings(node));
  ensureDirInRoot(root, '/var/lib');
}

/**
 * Returns a drop-in that makes flanneld advertise the node's loopback address. Corral's flags come
 * last so that they override the user's, which may assume a dedicated machine.
 */
function flannelFiles(address: string): Readonly<Record<string, string>> {
  return {
    '/usr/lib/systemd/system/flanneld.service.d/10-corral.conf': `[Service]
ExecStart=
ExecStart=/usr/bin/env flanneld $FLANNEL_OPTS --iface=lo --public-ip=${address} \\
  --ip-masq=false --clean-exit=false --on-change=
`,
  };
}
