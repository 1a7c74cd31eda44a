// The `corrupt` fault crashes a node, and damages one file on the disks that the node got from `--disk`.
import { damageModes } from './file-damage.js';
import type { DamageMode } from './file-damage.js';
import type { NodeFaultDescriptor } from './descriptor.js';

type Corrupt = {
  /** An absolute glob that selects the files on the node that may be damaged. Default: all files on its disks. */
  readonly files?: string | undefined;
  /** How the file is damaged. The default is `flip`. */
  readonly mode?: DamageMode | undefined;
  /**
   * The seed that chooses the file and the offset. If it is omitted, the daemon picks a seed and records it
   * in the fault.
   */
  readonly seed?: number | undefined;
};

const globLengthMax = 4_096;

export const corrupt: NodeFaultDescriptor<Corrupt> = {
  target: 'node',
  help: 'kill a node, and flip a bit in a file on its --disk or truncate the file',
  past: 'corrupted',
  parameters: {
    files: {
      flag: 'files',
      value: 'glob',
      help: "files to choose from, such as '/data/**/*.log' (default: all files on the node's disks)",
      isOptional: true,
    },
    mode: {
      flag: 'mode',
      value: 'choice',
      choices: damageModes,
      help: 'flip or truncate (default: flip)',
      isOptional: true,
    },
    seed: {
      flag: 'seed',
      value: 'number',
      help: 'seed that chooses the file and the offset (default: random)',
      isOptional: true,
    },
  },
  notOnProcesses: 'it damages files on a --disk, which only container nodes have',
  action: 'kill',
  findProblem({ files }, nameOf) {
    if (files === undefined || isAbsoluteGlob(files)) return undefined;
    return `${nameOf('files')} must be an absolute path or glob in the node without "." or ".." segments, such as '/data/**/*.log'`;
  },
  listAmounts: ({ mode = 'flip', seed }) => (seed === undefined ? [mode] : [mode, `seed ${seed}`]),
  formatInjection: (nodes, { seed }) =>
    `a corrupt fault killed ${nodes}${seed === undefined ? '' : `, seed ${seed}`}`,
};

function isAbsoluteGlob(glob: string): boolean {
  return (
    glob.startsWith('/') && glob.length <= globLengthMax && !/\p{Cc}|\/\.\.?(\/|$)/u.test(glob)
  );
}
