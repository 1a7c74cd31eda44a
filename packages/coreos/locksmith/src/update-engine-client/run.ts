// Emulates CoreOS's update_engine_client on a node that has no update_engine, by reading and
// writing the update status file.
import {
  errorMessage,
  goFlagsMessage,
  parseGoBoolean,
  parseGoFlags,
  stackSuffix,
} from '@corral/kit';
import { loadStatus, saveStatus } from '../status-file.js';
import { idleUpdateStatus, formatUpdateStatus } from '../update-status.js';

type Io = {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  readonly statusFile: string;
};

const flags = new Map(
  ['status', 'reset_status', 'update', 'check_for_update'].map((name) => [name, { boolean: true }]),
);

const usage = `Usage of update_engine_client:
  -status            print the update status of this node
  -reset_status      reset the status, which cancels a pending reboot
  -update            not supported: run "corral upgrade" on the machine that runs the cluster
  -check_for_update  same as -update
`;

export function runUpdateEngineClient(args: readonly string[], io: Io): number {
  const parsed = parseGoFlags(args, flags);
  if (!parsed.ok) {
    const isHelp = parsed.problem.kind === 'help';
    io[isHelp ? 'stdout' : 'stderr'](
      isHelp ? usage : `${goFlagsMessage(parsed.problem)}\n${usage}`,
    );
    return isHelp ? 0 : 2;
  }
  const { values, rest } = parsed.flags;
  for (const [name, value] of values) {
    if (parseGoBoolean(value) !== undefined) continue;
    io.stderr(`invalid boolean value ${JSON.stringify(value)} for -${name}\n${usage}`);
    return 2;
  }
  const isSet = (name: string): boolean => parseGoBoolean(values.get(name) ?? 'false') === true;
  if (rest.length > 0) {
    io.stderr(`update_engine_client got unexpected arguments: ${rest.join(' ')}\n${usage}`);
    return 2;
  }
  if (isSet('update') || isSet('check_for_update')) {
    io.stderr(
      'No update service runs on this node. To upgrade the nodes of a cluster, run ' +
        '"corral upgrade" on the machine that runs the cluster.\n',
    );
    return 1;
  }
  try {
    if (isSet('reset_status')) saveStatus(io.statusFile, idleUpdateStatus);
    if (isSet('status')) io.stdout(formatUpdateStatus(loadStatus(io.statusFile)));
  } catch (error) {
    io.stderr(`update_engine_client: ${errorMessage(error)}${stackSuffix(error)}\n`);
    return 1;
  }
  if (values.size === 0) io.stderr(`No flags specified. Exiting.\n${usage}`);
  return 0;
}
