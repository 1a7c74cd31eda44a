// Compares an edited Compose project with its cluster, and applies the edits that keep the nodes. Does no I/O.
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ClusterPlan, ClusterSpec, NodePlan } from '../plan/cluster-plan.js';
import { listSharedVolumes } from '../plan/compose-plan.js';
import type { ComposeContainer } from '../plan/compose-plan.js';
import { readRestartPolicy } from '../plan/compose-restart.js';
import { selectRules } from '../plan/node-rules.js';
import { slotOf } from '../plan/node-slots.js';
import { formatRule } from '../plan/rule-syntax.js';
import type { RuleField } from '../plan/rule-syntax.js';
import { planAddableRules, planNodeRules } from './node-rules.js';

type ComposeChange = { readonly text: string; readonly needsNewNodes: boolean };

/** The texts name no value, because it may be a secret. */
export function listComposeChanges(spec: ClusterSpec, plan: ClusterPlan): readonly ComposeChange[] {
  const { files: [file] = [], workers = [] } = spec.composeProject ?? {};
  const [currentFile] = plan.compose?.files ?? [];
  if (file === undefined || currentFile === undefined || dirname(file) !== dirname(currentFile))
    return [
      { text: `compose: ${currentFile ?? 'none'} -> ${file ?? 'none'}`, needsNewNodes: true },
    ];
  const nodes = plan.nodes.filter(({ compose }) => compose !== undefined);
  const [before, after] = [nodes, workers].map((list) => list.map(({ name }) => name).join(' '));
  if (before !== after || nodes.some((node, i) => slotOf(node) !== `w${i + 1}`))
    return [{ text: `nodes: ${before} -> ${after}`, needsNewNodes: true }];
  const rules = planNodeRules(spec);
  const differ = (field: RuleField, node: NodePlan): boolean => {
    const [current, requested] = [plan, rules].map((source) =>
      selectRules<Parameters<typeof formatRule>[0]>(source[field], node)
        .map(formatRule)
        .sort()
        .join(),
    );
    return current !== requested;
  };
  const describe = (
    subject: string,
    needsNewNodes: boolean,
    hasChanged: (node: NodePlan, i: number) => boolean,
  ): readonly ComposeChange[] => {
    const names = nodes.filter(hasChanged).map(({ name }) => name);
    return names.length === 0
      ? []
      : [{ text: `the ${subject} of ${names.join(' ')}`, needsNewNodes }];
  };
  return [
    ...describe('bind mounts', true, (node) => differ('mount', node)),
    ...describe(
      'shared volumes',
      true,
      ({ compose }, i) =>
        !isDeepStrictEqual(listSharedVolumes(compose), listSharedVolumes(workers[i]?.container)),
    ),
    ...describe('disks', true, (node) => differ('disk', node)),
    ...describe(
      'memlock limit',
      true,
      ({ compose }, i) => compose?.lockedBytesMax !== workers[i]?.container.lockedBytesMax,
    ),
    ...describe('ports', false, (node) => differ('publish', node)),
    ...describe(
      'definition or image',
      false,
      (node, i) =>
        isEdited(node.compose, workers[i]?.container) ||
        // The rest of the cloud-config follows from the definition, and differs between releases.
        readRestartPolicy(node.cloudConfig.text) !==
          readRestartPolicy(spec.cloudConfigs[slotOf(node)]?.text ?? ''),
    ),
  ];
}

/**
 * A field that an older release did not store is no edit, and neither is a better guess of the group. Any of them
 * that matters also changes `version`.
 */
function isEdited(stored?: ComposeContainer, requested?: ComposeContainer): boolean {
  return !isDeepStrictEqual({ ...requested, ...stored, group: requested?.group }, requested);
}

/** Gives the nodes of `plan` the containers, ports and images of `spec`, if it has a Compose project. */
export function withComposeContainers(plan: ClusterPlan, spec: ClusterSpec): ClusterPlan {
  if (spec.composeProject === undefined) return plan;
  const { workers, ...compose } = spec.composeProject;
  const { publish: _publish, loadImage: _loadImage, ...rest } = plan;
  const nodes = plan.nodes.map((node) => {
    const worker = workers.find(({ name }) => name === node.name);
    return worker === undefined ? node : { ...node, compose: worker.container };
  });
  return { ...rest, ...planAddableRules(spec), nodes, compose };
}
