// The functions from Corral's programs with which the planner validates cloud-configs and options. A node with
// development code has its own validators, because that code may accept input that the installed code rejects.
import { allFindings, parseUserData, rules } from '@corral/cloudinit';
import * as discoveryOptions from '@corral/discovery-service/options';
import * as flannelOptions from '@corral/flannel/options';
import * as fleetOptions from '@corral/fleet/options';
import { checkSetting, findContradiction, needsV3 } from '@corral/kv-raft/settings';
import * as locksmithOptions from '@corral/locksmith/options';

export type ServiceProgram = 'fleetd' | 'locksmithd' | 'flanneld' | 'discovery-service';

export type OptionValidator = {
  readonly optionNames: readonly string[];
  /** Returns why the program would not start with these variables, or undefined. */
  readonly checkOptions: (environment: Readonly<Record<string, string>>) => string | undefined;
};

const cloudinit = { allFindings, parseUserData, rules };
const store = { checkSetting, findContradiction, needsV3 };

/** The validation functions of each program, by program name. */
export type Validators = Readonly<Record<ServiceProgram, OptionValidator>> & {
  readonly 'coreos-cloudinit': typeof cloudinit;
  readonly etcd2: typeof store;
};

export const installedValidators: Validators = {
  'coreos-cloudinit': cloudinit,
  etcd2: store,
  fleetd: fleetOptions,
  locksmithd: locksmithOptions,
  flanneld: flannelOptions,
  'discovery-service': discoveryOptions,
};

type ClusterValidators = {
  /** The validators for the discovery service, and for nodes that do not exist yet. */
  readonly shared: Validators;
  /** The validators of existing nodes, by node name. */
  readonly nodes?: ReadonlyMap<string, Validators>;
};

/** A spec's optional validators. `Cluster` adds them before it passes the spec to the planner. */
export type WithValidators = { readonly validators?: ClusterValidators | undefined };

export function selectValidators(
  { validators }: WithValidators,
  node?: { readonly name: string },
): Validators {
  return (node && validators?.nodes?.get(node.name)) ?? validators?.shared ?? installedValidators;
}
