// Checks the disks of a new cluster, and that the engine can provide them. Does no I/O.
import { ClusterError, shellQuote } from '@corral/kit';
import type { ClusterPlan, DiskRule, PlanWarning } from '../../../model/plan/cluster-plan.js';
import { defaultDiskBytes, formatDiskSize } from '../../../model/plan/disk-size.js';
import { selectRules } from '../../../model/plan/node-rules.js';

type DiskHost = {
  readonly kernelVersion: string | undefined;
  readonly freeBytes: number | undefined;
};

/**
 * Returns warnings about the plan's disks. Throws ClusterError E_UNSUPPORTED_SYSTEM if the engine cannot
 * provide disks.
 */
export function checkDisks(
  plan: Pick<ClusterPlan, 'compose' | 'disk' | 'nodes' | 'isEngineRootless'>,
  { kernelVersion = '', freeBytes = Infinity }: DiskHost,
): readonly PlanWarning[] {
  if (plan.disk === undefined) return [];
  if (plan.isEngineRootless === true) {
    const message = '--disk needs loop devices, which a rootless engine cannot attach';
    throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, {
      remedies: ["use the system's Docker daemon: DOCKER_HOST=unix:///var/run/docker.sock"],
    });
  }
  // Reject kernels before 5.8. They cannot attach a loop device and set its autoclear flag in one step, so a
  // crash could leave the device attached.
  if (/^([34]\.|5\.[0-7]\.)/.test(kernelVersion)) {
    const message = `--disk needs Linux 5.8 or later, but Docker runs on ${kernelVersion}`;
    throw new ClusterError('E_UNSUPPORTED_SYSTEM', message, {
      remedies: ['use a newer kernel, or omit --disk'],
    });
  }
  // The disks of a Compose project are large only so that no container runs out of room.
  if (plan.compose !== undefined) return [];
  const disks = plan.nodes.flatMap((node) => selectRules(plan.disk, node));
  return [...plan.disk.flatMap(checkPathForSize), ...checkFreeSpace(disks, freeBytes)];
}

/**
 * Warns if a disk's path seems to end in a size, as in `/data=64M`. Such a path is valid, so it is not an
 * error.
 */
function checkPathForSize({ target, path, bytes }: DiskRule): readonly PlanWarning[] {
  const [, intendedPath, amount, unit = 'M'] =
    /^(.*?)[=,; ]+(?:size=)?([\d.]+) ?([kmgt]i?b?)$/i.exec(path) ?? /^(.*)=(\d+)$/.exec(path) ?? [];
  if (intendedPath === undefined || bytes !== defaultDiskBytes) return [];
  const corrected = `${target === undefined ? '' : `${target}=`}${intendedPath}:${amount}${unit}`;
  const text =
    `the disk's path is "${path}", and its size is the default ${formatDiskSize(bytes)}; ` +
    `if you meant a size, put a colon before it: --disk ${shellQuote(corrected)}`;
  return [{ text }];
}

function checkFreeSpace(disks: readonly DiskRule[], freeBytes: number): readonly PlanWarning[] {
  const totalBytes = disks.reduce((sum, { bytes }) => sum + bytes, 0);
  if (totalBytes <= freeBytes) return [];
  const [total, free] = [totalBytes, freeBytes].map((bytes) => (bytes / 2 ** 30).toFixed(1));
  const text =
    `the disks can grow to ${total} GiB, but only ${free} GiB are free: ` +
    'writes fail with I/O errors once that is used up; choose smaller sizes, as in --disk /data:512M';
  return [{ text }];
}
