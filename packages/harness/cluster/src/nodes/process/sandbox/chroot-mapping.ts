// Decides where a node's programs run. Corral's servers run on the host, and all others in the
// node's sandbox. If the host does not allow namespaces, only a few programs may still run.
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import { programNamesIn } from '@corral/kit';
import { resolveInRoot } from '@corral/units';
import type { ExecLine, ChrootMapping } from '@corral/units';
import { isBuiltinProgram, isBuiltinServer } from '../environment/mapping.js';
import type { ProgramPaths } from '../../../model/installation/installation.js';
import type { NodeSandbox } from './node-sandbox.js';
import { runtimeDir } from './mount-points.js';

/** The default PATH of systemd on CoreOS, with Corral's programs prepended. */
export const sandboxPath = `${runtimeDir}/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin`;

type ChrootMappingOptions = {
  readonly root: string;
  readonly programs: ProgramPaths;
  readonly sandbox: NodeSandbox;
  /** Environment variables whose host value (`from`) is replaced by another value (`to`) in the sandbox. */
  readonly substitutions: Readonly<Record<string, { readonly from: string; readonly to: string }>>;
  /** Returns a reason, unrelated to the sandbox, why the unit must not start. */
  findRefusal(unit: string, lines: readonly ExecLine[]): string | undefined;
  mapUrls(environment: Readonly<Record<string, string>>): Record<string, string>;
};

export function createChrootMapping(options: ChrootMappingOptions): ChrootMapping {
  const { root, programs, sandbox, substitutions } = options;
  const runsOnHost = (path: string, args: readonly string[]): boolean =>
    isBuiltinServer(path, root, programs, args) ||
    (sandbox.problem !== undefined && mayRunUnsandboxed(path, args, root, programs));
  const findProblem = (path: string, args: readonly string[]): string | undefined =>
    sandbox.problem === undefined || runsOnHost(path, args)
      ? undefined
      : `it runs ${path}, which needs an isolated root file system: ${sandbox.problem}`;
  return {
    runsInside: (path, args) => !runsOnHost(path, args),
    problem: findProblem,
    async refusal(lines: readonly ExecLine[], unit: string) {
      const refusal = options.findRefusal(unit, lines);
      if (refusal !== undefined) return refusal;
      // Do not count a command as a server if its first argument starts with $ or %, because that argument may
      // expand to a subcommand such as `backup`.
      const isCertainlyServer = ({ path, words: args }: ExecLine): boolean =>
        isBuiltinServer(path, root, programs, args) && !/^[$%]/.test(args[0] ?? '');
      const sandboxedLines = lines.filter((line) => !isCertainlyServer(line));
      if (sandboxedLines.length === 0) return undefined;
      await sandbox.prepare();
      return sandboxedLines
        .map(({ path, words: args }) => findProblem(path, args))
        .find((reason) => reason !== undefined);
    },
    mapEnvironment(environment) {
      const mapped = options.mapUrls(environment);
      for (const [name, { from, to }] of Object.entries(substitutions)) {
        if (mapped[name] === from) mapped[name] = to;
      }
      return mapped;
    },
  };
}

/**
 * Whether a program may run without a sandbox. Only Corral's safe clients and ELF binaries under
 * the node's root may. Scripts may not, because they would use the host's interpreter. Nor may
 * coreos-cloudinit, because it would apply the cloud-config to the host.
 */
function mayRunUnsandboxed(
  path: string,
  args: readonly string[],
  root: string,
  programs: ProgramPaths,
): boolean {
  const hostPath = resolveInRoot(root, path);
  if (!existsSync(hostPath))
    return isBuiltinProgram(path, root, programs) && isSafeClient(path, args);
  return isElfBinary(hostPath);
}

/** The etcdctl commands that run programs, or read or write files. */
const unsafeEtcdctlCommands = new Set(['exec-watch', 'backup', 'import']);

/**
 * Whether the command is a Corral client that cannot affect the host. etcdctl is rejected if one of
 * its arguments names an unsafe subcommand, even if that argument is only a key.
 */
function isSafeClient(path: string, args: readonly string[]): boolean {
  const name = basename(path);
  // systemctl and journalctl are safe, because they only talk to the node's control socket.
  return (
    programNamesIn('process nodes').includes(name) ||
    (name === 'etcdctl' && !args.some((arg) => unsafeEtcdctlCommands.has(arg)))
  );
}

function isElfBinary(file: string): boolean {
  const magic = Buffer.alloc(4);
  const descriptor = openSync(file, 'r');
  readSync(descriptor, magic, 0, magic.length, 0);
  closeSync(descriptor);
  return magic.toString('latin1') === '\x7fELF';
}
