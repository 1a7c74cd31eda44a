// Which programs of a node run where: our own servers on this machine, all others inside of the node;
// and what is left where this machine refuses name spaces.
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { programNamesIn } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { ExecLine, ChrootMapping } from '@corral/units';
import { isOwn, isServer } from '../environment/mapping.js';
import type { OwnPrograms } from '../../../model/programs/installation.js';
import type { NodeHolder } from './node-holder.js';
import { ownPlace } from './places.js';

/** As systemd has it on CoreOS, with what the runtime lays there in front. */
export const nodePath = `${ownPlace}/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin`;

export type InsideOptions = {
  readonly root: string;
  readonly programs: OwnPrograms;
  readonly holder: NodeHolder;
  /** Values that mean this machine, and what takes their place inside. */
  readonly translate: Readonly<Record<string, { readonly from: string; readonly to: string }>>;
  /** What a node's URLs mean. */
  mapUrls(environment: Readonly<Record<string, string>>): Record<string, string>;
};

export function insideMapping(options: InsideOptions): ChrootMapping {
  const { root, programs, holder, translate } = options;
  const staysOutside = (path: string, words: readonly string[]): boolean =>
    isServer(path, root, programs, words) ||
    (holder.problem !== undefined && mayRunOutside(path, words, root, programs));
  const problem = (path: string, words: readonly string[]): string | undefined =>
    holder.problem === undefined || staysOutside(path, words)
      ? undefined
      : `it runs ${path}, which needs an isolated root file system: ${holder.problem}`;
  return {
    runsInside: (path, words) => !staysOutside(path, words),
    problem,
    async refusal(lines: readonly ExecLine[]) {
      // A first word that is a variable can turn out to be a command that is no server.
      const isSure = ({ path, words }: ExecLine): boolean =>
        isServer(path, root, programs, words) && !/^[$%]/.test(words[0] ?? '');
      const others = lines.filter((line) => !isSure(line));
      if (others.length === 0) return undefined;
      await holder.prepare();
      return others.map(({ path, words }) => problem(path, words)).find((one) => one !== undefined);
    },
    mapEnvironment(environment) {
      const mapped = options.mapUrls(environment);
      for (const [name, { from, to }] of Object.entries(translate)) {
        if (mapped[name] === from) mapped[name] = to;
      }
      return mapped;
    },
  };
}

/**
 * Without a root of its own only what belongs to the node is run: our clients, and programs of the node's
 * folder. No script there: its interpreter would be this machine's. What applies cloud-configs would apply
 * them to this machine.
 */
function mayRunOutside(
  path: string,
  words: readonly string[],
  root: string,
  programs: OwnPrograms,
): boolean {
  const place = resolveInRoot(root, path);
  if (!existsSync(place)) return isOwn(path, root, programs) && isClient(path, words);
  return isBinary(place);
}

/** Commands of etcdctl that run programs, or read and write files. */
const reaching = new Set(['exec-watch', 'backup', 'import']);

/** A key of such a name is refused, too: that is better than a way out. */
function isClient(path: string, words: readonly string[]): boolean {
  const name = basename(path);
  // systemctl and journalctl reach a node over its socket, and nothing else.
  return (
    programNamesIn('process nodes').includes(name) ||
    (name === 'etcdctl' && !words.some((word) => reaching.has(word)))
  );
}

function isBinary(file: string): boolean {
  const head = Buffer.alloc(4);
  const descriptor = openSync(file, 'r');
  readSync(descriptor, head, 0, head.length, 0);
  closeSync(descriptor);
  return head.toString('latin1') === '\x7fELF';
}
