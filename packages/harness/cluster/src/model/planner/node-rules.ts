// Turns the ports, mounts, disks and images of a spec into the rules of a plan, and checks them against
// the cluster's nodes. Its only I/O is to resolve the sources of mounts.
import { realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { errorMessage, systemErrorCode } from '@corral/kit';
import { findSystemPathForDisk, otherPathRemedy } from '../mounts/mount-paths.js';
import { pathsOverlap } from '../mounts/path-overlap.js';
import type {
  ClusterPlan,
  ClusterSpec,
  DiskRule,
  ImageRule,
  MountRule,
  NodeRule,
  NodeSlot,
  PublishRule,
} from '../plan/cluster-plan.js';
import { countKeys, listSlots, roles, targetRole } from '../plan/node-slots.js';
import {
  formatRule,
  parseDiskRules,
  parseImageRule,
  parseMountRule,
  parsePublishRule,
  splitTargets,
} from '../plan/rule-syntax.js';
import type { RuleField } from '../plan/rule-syntax.js';
import { suggestRecreate, suggestUp } from './up-command.js';
import { optionError } from '../plan/option-error.js';

/** Returns the mount, disk, port and image rules of a new cluster. Throws ClusterError E_CONFIG. */
export function planNodeRules(spec: ClusterSpec): Pick<ClusterPlan, RuleField> {
  const mount = planMounts(spec);
  const disk = planDisks(spec);
  return {
    ...(mount.length === 0 ? {} : { mount }),
    ...(disk.length === 0 ? {} : { disk }),
    ...planAddableRules(spec),
  };
}

/** Adds the ports and images of `spec` that `plan` lacks. Throws ClusterError E_CONFIG. */
export function withAddedRules(plan: ClusterPlan, spec: ClusterSpec): ClusterPlan {
  return { ...plan, ...planAddableRules(spec, plan) };
}

/** Describes what `withAddedRules` adds. */
export function listAddedRules(plan: ClusterPlan, spec: ClusterSpec): readonly string[] {
  const describe = ({ publish = [], loadImage = [] }: ClusterPlan): readonly string[] => [
    ...publish.map((rule) => `publish ${formatRule(rule)}`),
    ...loadImage.map((rule) => `add the image ${formatRule(rule)}`),
  ];
  return describe(withAddedRules(plan, spec)).filter((text) => !describe(plan).includes(text));
}

/** Parses and checks the spec's mounts, and resolves their source paths. Throws ClusterError E_CONFIG. */
export function planMounts(spec: ClusterSpec, existing?: ClusterPlan): readonly MountRule[] {
  const rules: MountRule[] = [];
  for (const { text } of listValuesWithSlots('mount', spec, existing)) {
    const rule = parseMountRule(text);
    const conflict = rules.find((other) => other.path === rule.path && targetsOverlap(other, rule));
    if (conflict !== undefined) {
      throw optionError('mount', text, `${conflict.source} is already mounted at ${rule.path}`, [
        'use another path on the node, or mount them on different nodes',
      ]);
    }
    // Check for overlaps with the existing disks. If the spec has its own disks, `planDisks` makes this check.
    if (spec.disk === undefined) rejectOverlap('mount', text, rule, existing?.disk ?? []);
    rules.push({ ...rule, source: resolveSource(rule.source, text) });
  }
  return rules;
}

/** Parses and checks the spec's disks. Throws ClusterError E_CONFIG. */
export function planDisks(spec: ClusterSpec, existing?: ClusterPlan): readonly DiskRule[] {
  const mounts = spec.mount?.map(parseMountRule) ?? existing?.mount ?? [];
  const rules: DiskRule[] = [];
  for (const { text } of listValuesWithSlots('disk', spec, existing)) {
    for (const rule of parseDiskRules(text)) {
      const systemPath = findSystemPathForDisk(rule.path);
      if (systemPath !== undefined)
        throw optionError('disk', text, `the node's system manages ${systemPath}`, [
          otherPathRemedy,
        ]);
      rejectOverlap('disk', text, rule, [...mounts, ...rules]);
      rules.push(rule);
    }
    requireContainers('disk', text, spec, existing);
  }
  return rules;
}

function rejectOverlap(
  field: RuleField,
  text: string,
  rule: MountRule | DiskRule,
  others: readonly (MountRule | DiskRule)[],
): void {
  const conflict = others.find(
    (other) => targetsOverlap(other, rule) && pathsOverlap(other.path, rule.path),
  );
  if (conflict === undefined) return;
  const kind = 'source' in conflict ? 'mount' : 'disk';
  throw optionError(field, text, `it overlaps the ${kind} ${formatRule(conflict)}`, [
    'use paths that do not contain each other, or put them on different nodes',
  ]);
}

export function planAddableRules(
  spec: ClusterSpec,
  existing?: ClusterPlan,
): Pick<ClusterPlan, 'publish' | 'loadImage'> {
  const publish = planPorts(spec, existing);
  const loadImage = planImages(spec, existing);
  return {
    ...(publish.length === 0 ? {} : { publish }),
    ...(loadImage.length === 0 ? {} : { loadImage }),
  };
}

/**
 * Merges the spec's `--publish` rules with those of the existing cluster. A requested rule replaces a stored
 * one with the same host port.
 */
function planPorts(spec: ClusterSpec, existing?: ClusterPlan): readonly PublishRule[] {
  const toKey = (rule: PublishRule): number | string => rule.hostPort ?? formatRule(rule);
  const rejectHostPort = (text: string, { hostPort }: PublishRule, owner: string): never => {
    throw optionError('publish', text, `host port ${hostPort} is already used by ${owner}`, [
      'use another host port, or omit it to get a free one',
    ]);
  };
  const requested = new Map<number | string, PublishRule>();
  for (const { text, slots } of listValuesWithSlots('publish', spec, existing)) {
    // Bare nodes cannot publish ports. Their address is localhost, so a port could forward to itself.
    if (spec.isBare === true || existing?.portBlock !== undefined)
      throw optionError('publish', text, 'process nodes on this system run no units', [
        'use --runtime docker',
      ]);
    const rule = pinToNode(parsePublishRule(text), slots, text);
    const conflict = rule.hostPort === undefined ? undefined : requested.get(rule.hostPort);
    if (conflict !== undefined) rejectHostPort(text, rule, `--publish ${formatRule(conflict)}`);
    requested.set(toKey(rule), rule);
  }
  const stored = (existing?.publish ?? []).map((rule) => [toKey(rule), rule] as const);
  const rules = new Map([...stored, ...requested]);
  for (const port of spec.ports ?? existing?.ports ?? []) {
    const rule = rules.get(port);
    if (rule !== undefined) rejectHostPort(formatRule(rule), rule, '--port');
  }
  return [...rules.values()];
}

/**
 * Makes a rule with a fixed host port target a single node, so that the port stays with that node when more
 * nodes are added. Throws if such a rule does not select exactly one node.
 */
function pinToNode(rule: PublishRule, slots: readonly NodeSlot[], text: string): PublishRule {
  const { hostPort, ...withFreePort } = rule;
  if (hostPort === undefined) return rule;
  const [target = 'n1'] = slots;
  if (slots.length === 1) return { ...rule, target };
  const reason = `a fixed host port needs a single node, but this selects ${slots.join(' ') || 'none'}`;
  throw optionError('publish', text, reason, [
    `use ${formatRule({ ...rule, target })} for one node`,
    `use ${formatRule(withFreePort)} to get a free host port for each node`,
  ]);
}

export function planImages(spec: ClusterSpec, existing?: ClusterPlan): readonly ImageRule[] {
  const rules = [...(existing?.loadImage ?? [])];
  for (const { text } of listValuesWithSlots('loadImage', spec, existing)) {
    const rule = parseImageRule(text);
    requireContainers('loadImage', text, spec, existing);
    if (!rules.some((other) => formatRule(other) === formatRule(rule))) rules.push(rule);
  }
  return rules;
}

function requireContainers(
  field: 'disk' | 'loadImage',
  text: string,
  spec: ClusterSpec,
  existing: ClusterPlan | undefined,
): void {
  if ((spec.runtime ?? existing?.runtime) === 'docker') return;
  const missingFeature = field === 'disk' ? 'block devices' : 'Docker daemon';
  const reason = `this needs container nodes, because process nodes have no ${missingFeature}`;
  const containerSpec = { ...spec, runtime: 'docker' } as const;
  throw optionError(field, text, reason, [
    existing === undefined ? suggestUp(containerSpec) : suggestRecreate(containerSpec),
  ]);
}

/**
 * Returns each value of `spec[field]` with the nodes that it selects. A value for the `worker` role may select
 * no nodes yet.
 */
function listValuesWithSlots(
  field: RuleField,
  spec: ClusterSpec,
  existing: ClusterPlan | undefined,
): readonly { readonly text: string; readonly slots: readonly NodeSlot[] }[] {
  return (spec[field] ?? []).map((text, i, texts) => {
    if (texts.indexOf(text) !== i) throw optionError(field, text, 'specified twice');
    const allSlots = roles.flatMap((role) =>
      listSlots(existing?.nodes ?? [], role, spec[countKeys[role]]),
    );
    const slots = splitTargets(field, text).flatMap((scope) => {
      const selected = allSlots.filter((target) => targetsOverlap(scope, { target }));
      if (selected.length > 0 || scope.target === 'worker') return selected;
      throw optionError(field, text, `"${spec.name}" has no node ${scope.target}`, [
        `use a role, or one of its nodes: ${allSlots.join(' ')}`,
      ]);
    });
    return { text, slots };
  });
}

/** Whether a node can match both rules. */
function targetsOverlap({ target: a }: NodeRule, { target: b }: NodeRule): boolean {
  if (a === undefined || b === undefined) return true;
  return a === b || a === targetRole(b) || b === targetRole(a);
}

function resolveSource(source: string, text: string): string {
  const path = resolve(source);
  try {
    return realpathSync(path);
  } catch (error) {
    const reason =
      systemErrorCode(error) === 'ENOENT' ? `${path} does not exist` : errorMessage(error);
    throw optionError('mount', text, reason, ['correct the path, or create it first']);
  }
}
