// Parses and formats the values of `--publish`, `--mount`, `--disk` and `--load-image`. Does no I/O.
import { homedir } from 'node:os';
import { posix } from 'node:path';
import type { DiskRule, ImageRule, MountRule, NodeRule, PublishRule } from './cluster-plan.js';
import { defaultDiskBytes, formatDiskSize, parseDiskSize } from './disk-size.js';
import { isCloudConfigTarget } from './node-slots.js';
import { optionError } from './option-error.js';

/** The fields of a spec that hold rules. */
export const ruleFields = ['mount', 'disk', 'loadImage', 'publish'] as const;

export type RuleField = (typeof ruleFields)[number];

type ScopedValue = NodeRule & { readonly value: string };

/** Splits TARGET=VALUE. An equals sign after a slash is part of a path, and does not end a target. */
const targetPattern = /^([^=/]*)=(.*)$/;

/** Parses a `--publish` value. Like the other parsers in this file, throws ClusterError E_CONFIG. */
export function parsePublishRule(text: string): PublishRule {
  const { value, ...scope } = splitTarget('publish', text);
  // Also accept Docker's syntax, which may include the address and "/tcp", and may leave the host port empty.
  const ports = value.replace(/^(127\.0\.0\.1|localhost):(:(?=\d+(\/|$))|(?=\d+:))|\/tcp$/gi, '');
  const [, hostPort, port] = /^(?:(\d+):)?(\d+)$/.exec(ports) ?? [];
  if (port === undefined) {
    throw optionError('publish', text, 'expected [ROLE|NODE=][HOST_PORT:]PORT', [
      'use a value such as w1=8080:8000; it is always a TCP port on 127.0.0.1',
    ]);
  }
  if ([hostPort ?? port, port].map(Number).some((number) => number < 1 || number > 65_535))
    throw optionError('publish', text, 'a port must be between 1 and 65535');
  return {
    ...scope,
    port: Number(port),
    ...(hostPort === undefined ? {} : { hostPort: Number(hostPort) }),
  };
}

/** Makes a value of `--publish` use any free port of the host. */
export function withoutHostPort(text: string): string {
  return text.replace(/(?<=^|=)(127\.0\.0\.1:|localhost:)?\d+:(?=\d+(\/tcp)?$)/i, '');
}

/**
 * Parses a `--mount` value, whose source may be a relative path. `~` is expanded here, because no shell
 * expands the values in a cluster file.
 */
export function parseMountRule(text: string): MountRule {
  const { value, ...scope } = splitTarget('mount', text);
  const [, source, nodePath, mode] = /^(.+):(\/[^:]*)(?::(r[ow]))?$/.exec(value) ?? [];
  if (source === undefined || nodePath === undefined || /\p{Cc}/u.test(value)) {
    throw optionError('mount', text, 'expected [ROLE|NODE=]HOST_PATH:NODE_PATH[:rw]', [
      'use an absolute path on the node, as in worker=./app:/opt/app',
    ]);
  }
  const path = posix.resolve(nodePath);
  if (path === '/') {
    throw optionError('mount', text, "a mount cannot replace the node's root directory", [
      'use a path such as /opt/app',
    ]);
  }
  return { ...scope, source: expandHome(source), path, isWritable: mode === 'rw' };
}

export function expandHome(path: string): string {
  return path.replace(/^~(?=\/|$)/, () => homedir());
}

/** Parses a `--disk` value. Returns a rule for each role or node that `text` lists. */
export function parseDiskRules(text: string): readonly DiskRule[] {
  if (/\p{Cc}/u.test(text)) throw optionError('disk', text, 'it contains a control character');
  return splitTargets('disk', text).map(({ value, ...scope }) => {
    const [, nodePath, size] = /^(\/[^:]*)(?::([^:/]*))?$/.exec(value) ?? [];
    if (nodePath === undefined) {
      throw optionError('disk', text, 'expected [NODES=]PATH[:SIZE]', [
        // If the value is only a role or a node, also suggest quoting. It may come from a YAML list such as
        // [w1,w2=/data], which YAML splits at the comma.
        isCloudConfigTarget(text)
          ? `use a value such as ${text}=/data; in a YAML list, quote one with commas: ["w1,w2=/data"]`
          : 'use one absolute path on the node, as in worker=/data:512M; for a host directory, use --mount',
      ]);
    }
    const bytes = size === undefined ? defaultDiskBytes : parseDiskSize(size, text);
    return { ...scope, path: posix.resolve(nodePath), bytes };
  });
}

export function parseImageRule(text: string): ImageRule {
  const { value: image, ...scope } = splitTarget('loadImage', text);
  if (/^[a-z\d][\w.:/@-]*$/i.test(image)) return { ...scope, image };
  throw optionError('loadImage', text, 'expected [ROLE|NODE=]IMAGE', [
    "use the name of an image in the host's Docker, as in worker=myapp:dev",
  ]);
}

export function formatRule(rule: PublishRule | MountRule | DiskRule | ImageRule): string {
  const prefix = rule.target === undefined ? '' : `${rule.target}=`;
  if ('image' in rule) return `${prefix}${rule.image}`;
  if ('bytes' in rule) return `${prefix}${rule.path}:${formatDiskSize(rule.bytes)}`;
  if ('source' in rule)
    return `${prefix}${rule.source}:${rule.path}${rule.isWritable ? ':rw' : ''}`;
  return `${prefix}${rule.hostPort === undefined ? '' : `${rule.hostPort}:`}${rule.port}`;
}

/** Splits TARGET=VALUE into one entry for each target. Only `--disk` takes several targets, as in w1,w2=/data. */
export function splitTargets(field: RuleField, text: string): readonly ScopedValue[] {
  const [, targets, value = text] = targetPattern.exec(text) ?? [];
  if (field !== 'disk' || targets === undefined) return [splitTarget(field, text)];
  return targets.split(/, */).map((target) => ({ ...parseTarget(field, text, target), value }));
}

function splitTarget(field: RuleField, text: string): ScopedValue {
  const [, target, value = text] = targetPattern.exec(text) ?? [];
  return target === undefined ? { value } : { ...parseTarget(field, text, target), value };
}

function parseTarget(field: RuleField, text: string, target: string): NodeRule {
  if (isCloudConfigTarget(target)) return { target };
  throw optionError(field, text, `"${target}" is not a role or a node`, [
    'use central, worker, or the position of a node, such as n1 or w2',
  ]);
}
