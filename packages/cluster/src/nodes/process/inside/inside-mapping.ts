// Decides where a node's programs run. Corral's servers run on the host, and all others in the
// node's sandbox. If the host does not allow namespaces, only a few programs may still run.
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { programNamesIn } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { ExecLine, ChrootMapping } from '@corral/units';
import { isOwn, isServer } from '../environment/mapping.js';
import type { OwnPrograms } from '../../../model/programs/installation.js';
import type { NodeHolder } from './node-holder.js';
import { ownPlace } from './places.js';

/** The PATH of systemd on CoreOS, with the runtime's programs first. */
export const nodePath = `${ownPlace}/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin`;

export type InsideOptions = {
  readonly root: string;
  readonly programs: OwnPrograms;
  readonly holder: NodeHolder;
  /** Environment variables whose host value (`from`) is replaced by another value (`to`) in the sandbox. */
  readonly translate: Readonly<Record<string, { readonly from: string; readonly to: string }>>;
  /** Maps the URLs in an environment to the node's address. */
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
      // If the first argument is a variable or specifier, it may expand to a subcommand that is not
      // a server.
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
 * Whether a program may run without a sandbox. That is allowed for Corral's clients and for
 * binaries under the node's root. Scripts are rejected, because they would use the host's
 * interpreter. So is the program that applies cloud-configs, which would modify the host.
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

/** The etcdctl commands that run programs, or read or write files. */
const reaching = new Set(['exec-watch', 'backup', 'import']);

/**
 * Whether the command is a client that cannot affect the host. It errs on the safe side, and also
 * rejects a key that has the name of an unsafe command.
 */
function isClient(path: string, words: readonly string[]): boolean {
  const name = basename(path);
  // systemctl and journalctl are safe, because they only talk to the node's control socket.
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
