// Reads a node's cloud-config, substitutes the node's addresses, validates it, and looks up its
// hostname and source locations.
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  allFindings,
  parseUserData,
  substituteAddresses,
  userDataBytesMax,
  userDataText,
} from '@corral/cloudinit';
import type { Finding, UserData } from '@corral/cloudinit';
import { ClusterError, errorMessage, readLimitedSync } from '@corral/kit';
import type { CloudConfigFile, ClusterSpec, NodePlan, PlanWarning } from './cluster-plan.js';
import { selectValidators } from './validators.js';
import type { WithValidators } from './validators.js';

/** Reads a cloud-config from disk. `file` is the name to show in messages. Throws ClusterError E_CLOUD_CONFIG. */
export function readCloudConfig(file: string, path: string = resolve(file)): CloudConfigFile {
  try {
    const text = userDataText(readLimitedSync(path, userDataBytesMax));
    // Keep the path only if the file can be read again later. A pipe cannot, and neither can a descriptor that
    // the shell opened only for this process.
    const canReread = statSync(path).isFile() && !/^\/(dev|proc)\//.test(path);
    return canReread ? { file, text, path } : { file, text };
  } catch (error) {
    const message = `cannot read ${file}: ${errorMessage(error)}`;
    throw new ClusterError('E_CLOUD_CONFIG', message, { cause: error });
  }
}

/** Returns the node's cloud-config, with the node's address in place of $private_ipv4 and $public_ipv4. */
export function renderCloudConfig(node: NodePlan): string {
  const { address } = node;
  return substituteAddresses(node.cloudConfig.text, { privateIpv4: address, publicIpv4: address });
}

/** Parsed cloud-configs, by file and node address. Plans are queried often, and parsing YAML is slow. */
const userDataCache = new WeakMap<CloudConfigFile, Map<string, UserData>>();

/**
 * Returns the node's parsed cloud-config. The installed parser is enough for planning even if the node has
 * development code, because it skips unknown keys and keeps unknown values.
 */
export function getUserData(node: NodePlan): UserData {
  const byAddress = userDataCache.getOrInsert(node.cloudConfig, new Map());
  return byAddress.getOrInsertComputed(node.address, () => parseUserData(renderCloudConfig(node)));
}

/** Parses the cloud-config with the node's own coreos-cloudinit, which may be development code. */
function parseAsNode(node: NodePlan, spec: WithValidators): UserData {
  const parse = selectValidators(spec, node)['coreos-cloudinit'].parseUserData;
  return parse === parseUserData ? getUserData(node) : parse(renderCloudConfig(node));
}

/**
 * Returns the warnings about a cloud-config that should be shown at boot. Throws ClusterError
 * E_CLOUD_CONFIG if it has errors.
 */
export function validateCloudConfig(
  node: NodePlan,
  spec: Pick<ClusterSpec, 'ignoreUnknown'> & WithValidators,
): readonly PlanWarning[] {
  const { file, text } = node.cloudConfig;
  const data = parseAsNode(node, spec);
  const errors = data.findings.filter(
    (finding) => finding.severity === 'error' || (isUnknownKey(finding) && !spec.ignoreUnknown),
  );
  if (data.kind === 'script' || data.kind === 'empty' || data.kind === 'ignition') {
    const kindText = { script: 'a script', empty: 'empty', ignition: 'an Ignition config' }[
      data.kind
    ];
    throw new ClusterError('E_CLOUD_CONFIG', `${file} is ${kindText}; a cloud-config is needed`);
  }
  if (data.kind === 'error' || errors.length > 0) {
    // If the file is a config for another program, report that. Its unknown keys would not explain the
    // problem.
    const otherFormat = firstFinding(node, 'other-config');
    const first = otherFormat ?? errors[0] ?? data.findings[0];
    const location = first === undefined ? file : `${file}:${first.line}:${first.column}`;
    const moreText =
      errors.length > 1 && otherFormat === undefined ? ` (and ${errors.length - 1} more)` : '';
    const message = first === undefined ? '' : formatFinding(first);
    throw new ClusterError('E_CLOUD_CONFIG', `${location}  ${message}${moreText}`, {
      details: { file, findings: errors, text },
      remedies: [
        'correct the file',
        ...(errors.every(isUnknownKey) && otherFormat === undefined
          ? (['--ignore-unknown turns it into a warning'] as const)
          : []),
      ],
    });
  }
  const cloudinit = selectValidators(spec, node)['coreos-cloudinit'];
  const warnings = cloudinit
    .allFindings(data)
    .filter(({ rule }) => cloudinit.rules[rule].isToldAtBoot);
  return warnings.map((finding) => ({
    text: `${file}:${finding.line}:${finding.column} ${formatFinding(finding)}`,
  }));
}

export function firstFinding(node: NodePlan, rule: Finding['rule']): Finding | undefined {
  return allFindings(getUserData(node)).find((finding) => finding.rule === rule);
}

function isUnknownKey({ rule }: Finding): boolean {
  return rule === 'unknown-key';
}

/**
 * Formats a finding on one line. Omits multi-line hints, which contain text to paste and are only shown in
 * longer reports.
 */
function formatFinding({ message, hint }: Finding): string {
  return hint === undefined || hint.includes('\n') ? message : `${message}; ${hint}`;
}

/** Turns "line N: text" into "FILE:N text". */
export function prefixWithFile(file: string, text: string): string {
  const line = /^line (\d+): /.exec(text);
  return line === null ? `${file}: ${text}` : `${file}:${line[1]} ${text.slice(line[0].length)}`;
}

export function hasUnknownKeys(node: NodePlan, spec: WithValidators = {}): boolean {
  return parseAsNode(node, spec).findings.some(isUnknownKey);
}

/**
 * Marks the cloud-config as belonging to this node alone. The cloud-config of the node's role then does not
 * replace it, and added nodes do not copy it.
 */
export function markCloudConfigNodeSpecific(node: NodePlan): NodePlan {
  return { ...node, ownCloudConfig: { hasUnknownKeys: hasUnknownKeys(node) } };
}

export function getConfiguredHostname(node: NodePlan): string {
  const data = getUserData(node);
  return data.kind === 'cloud-config' ? data.config.hostname : '';
}

/** Returns the line number of a top-level key, or 0 if it is not found. */
export function findKeyLine(text: string, key: string): number {
  return text.split('\n').findIndex((line) => line.startsWith(`${key}:`)) + 1;
}

/**
 * Returns the "FILE:LINE" at which the cloud-config sets an etcd variable. If it is not set,
 * returns the location of the commented-out option, or else of the etcd section.
 */
export function locateSetting({ cloudConfig: { file, text } }: NodePlan, variable: string): string {
  const lines = text.split('\n');
  const option = variable.replace('ETCD_', '').toLowerCase().replaceAll('_', '[-_]');
  const keyPattern = (name: string): RegExp => new RegExp(`(^|[\\s#{,"'])${name}["']?\\s*:`);
  const isComment = (line: string): boolean => /^\s*#/.test(line);
  const [sectionKey, optionKey] = [keyPattern('etcd2?'), keyPattern(option)];
  const section = lines.findIndex((line) => !isComment(line) && sectionKey.test(line));
  const from = Math.max(0, section);
  const candidates = [
    lines.findIndex((line, i) => i >= from && !isComment(line) && optionKey.test(line)),
    lines.findIndex((line) => !isComment(line) && line.includes(`${variable}=`)),
    lines.findIndex((line, i) => i >= from && isComment(line) && optionKey.test(line)),
    section,
  ];
  const lineIndex = candidates.find((index) => index >= 0);
  return lineIndex === undefined ? file : `${file}:${lineIndex + 1}`;
}
