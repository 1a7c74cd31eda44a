// Defines a node's "system": the image that it boots, if any, plus Corral programs that override
// those in the image. Also reads and writes system.json, which records a node's active and previous
// system.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '@corral/kit';
import { listCode, readCode, removeCode, writeCode } from '../../model/installation/code-files.js';
import type { Version } from '../rollout/node-change.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';

export type System = {
  /**
   * The container image. Undefined for process nodes. In the target of an upgrade, undefined means that each
   * node keeps its image.
   */
  readonly image?: string | undefined;
  /** A combined hash of the overriding programs, or null if only installed programs run. */
  readonly code: Version;
};

export function systemVersion({ image, code }: System): Version {
  return code ?? image ?? null;
}

/** Returns a combined hash of the programs in `dir`, or null if there are none. */
export function hashPrograms(dir: string): Version {
  const programs = Object.entries(listCode(dir));
  if (programs.length === 0) return null;
  const lines = programs.map(([program, hash]) => `${program} ${hash}\n`);
  return createHash('sha256').update(lines.join('')).digest('hex').slice(0, 12);
}

/**
 * Replaces the programs in `dir` with the programs in the directory `from`. If `from` is undefined, removes
 * all programs in `dir`.
 */
export function replaceCode(dir: string, from: string | undefined): void {
  const newPrograms = from === undefined ? [] : Object.keys(listCode(from));
  for (const program of Object.keys(listCode(dir))) {
    if (!newPrograms.includes(program)) removeCode(dir, program);
  }
  for (const program of newPrograms) {
    const text = from === undefined ? undefined : readCode(from, program);
    if (text !== undefined) writeCode(dir, program, text);
  }
}

/** The contents of a node's system.json. A new daemon reads it to recover from an interrupted upgrade. */
export type SystemRecord = {
  readonly schema: 1;
  readonly active: System & {
    readonly version: Version;
    /**
     * Whether the node passed the health check with this system. If not, the next start of the
     * cluster or the next upgrade restores the previous system.
     */
    readonly successful: boolean;
  };
  /** The previous system. Its programs are in `previousCodeDir`. */
  readonly before: System | null;
  /** The version that failed the health check. It is only retried if the user requests it explicitly. */
  readonly failed: Version;
  /** The group whose reboot lock the node holds for an upgrade. */
  readonly lock: string | null;
};

type NodeLocation = Pick<NodeHandle, 'devDir'>;

/** Reads a node's system.json. Returns undefined for a node that was never upgraded. */
export function readSystemRecord(node: NodeLocation): SystemRecord | undefined {
  const path = recordPath(node);
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as SystemRecord) : undefined;
}

export function writeSystemRecord(node: NodeLocation, record: SystemRecord): void {
  replaceFile(recordPath(node), `${JSON.stringify(record, null, 2)}\n`);
}

/** Whether the node has a new system that has not passed the health check yet. */
export function hasUnverifiedSystem(node: NodeLocation): boolean {
  return readSystemRecord(node)?.active.successful === false;
}

export function previousCodeDir({ devDir }: NodeLocation): string {
  return join(dirname(devDir), 'before');
}

function recordPath({ devDir }: NodeLocation): string {
  return join(dirname(devDir), 'system.json');
}
