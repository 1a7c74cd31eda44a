// Formats mounts as lines for `mount --all --fstab`, so that a single process can create them all.
// See fstab(5) and mount(8).
import { parseMountTable, readMountTable } from '@corral/kit';
import type { MountEntry } from '@corral/kit';

export type Mount =
  /** A bind mount. With `deep`, it includes all mounts below `from`. */
  | {
      readonly kind: 'bind';
      readonly from: string;
      readonly to: string;
      readonly readOnly: boolean;
      readonly deep?: boolean;
    }
  | {
      readonly kind: 'tmpfs' | 'proc' | 'devpts';
      readonly to: string;
      readonly options: string;
    };

/**
 * Formats `mounts` as an fstab file. `mountInfo` is the content of /proc/self/mountinfo. A read-only bind
 * mount must repeat its source's nosuid, nodev and noexec options, because an unprivileged user cannot clear
 * them.
 */
export function formatFstab(mounts: readonly Mount[], mountInfo: string): string {
  const entries = parseMountTable(mountInfo);
  return mounts
    .flatMap((mount) => [mount, ...listReadOnlySubmounts(mount, entries)])
    .map((mount) => {
      if (mount.kind !== 'bind') return formatLine(mount.kind, mount.to, mount.kind, mount.options);
      const { from, to, readOnly, deep = false } = mount;
      const bind = deep ? 'rbind' : 'bind';
      const options = readOnly ? [bind, 'ro', ...lockedOptions(from, entries)] : [bind];
      return formatLine(from, to, 'none', options.join(','));
    })
    .join('');
}

/** Returns the paths of all mount points, which may be directories or files. */
export function mountPoints(): ReadonlySet<string> {
  return new Set(parseMountTable(readMountTable()).map(({ path }) => path));
}

/**
 * With `rbind`, `ro` applies only to the top mount. Each submount is therefore bound again as
 * read-only, parents first.
 */
function listReadOnlySubmounts(mount: Mount, entries: readonly MountEntry[]): readonly Mount[] {
  if (mount.kind !== 'bind' || !mount.readOnly || mount.deep !== true) return [];
  const { from, to } = mount;
  const paths = entries.map(({ path }) => path).filter((path) => path.startsWith(`${from}/`));
  return [...new Set(paths)]
    .sort((a, b) => a.length - b.length)
    .map((path) => ({ ...mount, from: path, to: to + path.slice(from.length) }));
}

function lockedOptions(path: string, entries: readonly MountEntry[]): readonly string[] {
  const containsPath = (entry: MountEntry): boolean =>
    entry.path === '/' || path === entry.path || path.startsWith(`${entry.path}/`);
  const longest = Math.max(0, ...entries.filter(containsPath).map((entry) => entry.path.length));
  const entry = entries.find(
    (candidate) => containsPath(candidate) && candidate.path.length === longest,
  );
  return ['nosuid', 'nodev', 'noexec'].filter((option) => entry?.options.includes(option));
}

function formatLine(...fields: readonly string[]): string {
  return `${fields.map(escape).join(' ')} 0 0\n`;
}

function escape(text: string): string {
  return text.replace(/[\s\\#]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`);
}
