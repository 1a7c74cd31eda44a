// Applies a config and runs a script, on the machine or under the -root directory. A failed step is
// logged, and the remaining steps still run.
import { errorMessage } from '@corral/kit';
import { applyPlan } from '../apply/apply.js';
import { createMachineTarget } from '../apply/machine-target.js';
import { planCloudConfig } from '../apply/plan.js';
import { rootTarget } from '../apply/root-target.js';
import { runScript } from '../apply/script.js';
import type { CloudConfig, KeySource } from '../config/cloud-config.js';
import type { NetworkdConfig } from '../netconf/index.js';
import type { Addresses } from '../read/substitute.js';
import type { Dependencies } from '../sources/data-source.js';
import type { CloudinitOptions } from './flags.js';

type ApplyJob = {
  readonly config: CloudConfig;
  readonly addresses: Addresses;
  readonly network: NetworkdConfig | undefined;
  /** A user-data script, which runs after the config is applied. */
  readonly script: string | undefined;
};

/** Applies the config and then runs the script, if any. Resolves to true if nothing failed. */
export async function applyUserData(
  { config, addresses, network, script }: ApplyJob,
  { root, sshKeyName, workspace }: CloudinitOptions,
  dependencies: Dependencies,
): Promise<boolean> {
  const { log } = dependencies;
  let succeeded = true;
  let phase = 'apply cloud-config';
  const onFailure = (failure: unknown): void => {
    log(`Failed to ${phase}: ${errorMessage(failure)}`);
    succeeded = false;
  };
  const onProblem = (problem: string): void => {
    log(`warning: ${problem}`);
  };
  try {
    const steps = planCloudConfig(config, addresses, { onFailure, network });
    const target =
      root === ''
        ? createMachineTarget({ sshKeyName, root: dependencies.root, run: dependencies.run })
        : rootTarget({ root, sshKeyName });
    const fetchKeys = async (source: KeySource): Promise<readonly string[]> =>
      (await import('../sources/ssh-keys.js')).fetchKeys(source, dependencies);
    await applyPlan(steps, target, { onLine: log, onProblem, onFailure, fetchKeys });
    phase = 'run script';
    if (script !== undefined) await runScript(script, workspace, target, log);
  } catch (error) {
    onFailure(error);
  }
  return succeeded;
}
