// Lists the cluster options whose effects an export omits. Does no I/O.
import type { Omission } from '@corral/export';
import type { ClusterPlan, NodePlan, NodeRule } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { optionList } from '../../model/plan/options.js';
import type { OptionField } from '../../model/plan/options.js';
import { selectSettings, services } from '../../model/store-settings/component-options.js';
import { requestedSettings, toFlagEntries } from '../../model/store-settings/requested-settings.js';
import { groupByNodes } from './omissions.js';

export function listOmittedOptions(plan: ClusterPlan): readonly Omission[] {
  return optionList.flatMap(({ field }) => omissionsByOption[field](plan));
}

const none = (): readonly Omission[] => [];

/**
 * Maps each cluster option to a function that lists what an export omits of it. The type requires an entry
 * for every option, so a new option cannot be forgotten.
 */
const omissionsByOption: Readonly<Record<OptionField, (plan: ClusterPlan) => readonly Omission[]>> =
  {
    // These options are exported.
    name: none,
    store: none,
    central: none,
    workers: none,
    enableV3: none,
    // These options become cloud-configs and etcd settings. omissions.ts lists the parts that are not exported.
    preset: none,
    cloudConfigs: none,
    failover: none,
    // These options only say how Corral boots a cluster on this machine.
    runtime: none,
    outsideEtcd: none,
    allowHostEtcd: none,
    ignoreUnknown: none,
    // The imported keys are part of the cluster's data, which `--data` exports.
    from: none,
    compose: ({ compose }) =>
      (compose?.files ?? []).map((file) => ({
        what: `the services of ${file}`,
        why: 'only etcd is exported',
        instead: 'use that file itself',
      })),
    replace: ({ replace = {} }) =>
      Object.entries(replace).map(([name, path]) => ({
        what: `--replace ${name}=${path}`,
        why: 'that program is in no image',
      })),
    set: describeServiceOptions,
    subnet: ({ requestedSubnet }) =>
      requestedSubnet === undefined
        ? []
        : [
            {
              what: `--subnet ${requestedSubnet}`,
              why: 'it is the range of a Docker network on this machine',
            },
          ],
    ports: ({ ports = [] }) =>
      ports.map((port) => ({
        what: `--port ${port}`,
        why: "it is Corral's daemon that forwards this port to a live member",
        instead: 'give clients the URLs of all members',
      })),
    mount: ({ nodes, mount }) =>
      describeRules(nodes, mount, ({ path }) => `the mount ${path}`, {
        why: 'its files are on this machine',
        instead: "copy them to the new machines, or into your service's image",
      }),
    disk: ({ nodes, disk }) =>
      describeRules(nodes, disk, ({ path }) => `the disk ${path}`, {
        why: 'the file systems of --disk exist only in Corral',
        instead: 'define a volume for the data of each service other than etcd',
      }),
    loadImage: ({ nodes, loadImage }) =>
      describeRules(nodes, loadImage, ({ image }) => `the loaded image ${image}`, {
        why: "it was copied from this machine's Docker",
        instead: 'push it to a registry that the new machines can reach',
      }),
    publish: ({ nodes, publish }) =>
      describeRules(nodes, publish, ({ port }) => `the published port ${port}`, {
        why: "it is Corral's daemon that offers this port on localhost",
        instead: 'expose the port where you define your service',
      }),
  };

function describeServiceOptions(plan: ClusterPlan): readonly Omission[] {
  const settings = toFlagEntries(requestedSettings(plan) ?? {});
  return selectSettings(settings, ...services.keys()).map(([name, value]) => ({
    what: `--set ${name}=${value}`,
    why: "only etcd's settings are exported",
  }));
}

function describeRules<Rule extends NodeRule>(
  nodes: readonly NodePlan[],
  rules: readonly Rule[] | undefined,
  describe: (rule: Rule) => string,
  reason: Omit<Omission, 'what'>,
): readonly Omission[] {
  const groups = groupByNodes(nodes, (node) => selectRules(rules, node).map(describe));
  return groups.map(([, what]) => ({ what, ...reason }));
}
