// The table of locksmithctl's commands and their arguments, which drives both parsing and the help
// text. The names match locksmith 0.6.

export type Command = {
  readonly summary: string;
  readonly description: string;
  /** The argument synopsis shown in the help text. */
  readonly argsUsage: string;
  /** The command is rejected if it gets more arguments than this. */
  readonly argsMax: number;
};

/** The commands, in the order in which the help text lists them. */
export const commands: ReadonlyMap<string, Command> = new Map([
  [
    'help',
    {
      summary: 'Print help for locksmithctl or for a command',
      description: 'Prints all commands and options, or details of one command.',
      argsUsage: '[COMMAND]',
      argsMax: 1,
    },
  ],
  [
    'lock',
    {
      summary: 'Acquire the reboot lock for this machine, or for another one',
      description: 'Also succeeds if the machine already holds the lock.',
      argsUsage: '[MACHINE-ID]',
      argsMax: 1,
    },
  ],
  [
    'reboot',
    {
      summary: 'Acquire the reboot lock and reboot this machine',
      description:
        'The lock stays held: release it with "locksmithctl unlock" when the machine is back. If the reboot\n' +
        'cannot be started, the lock is released immediately.',
      argsUsage: '',
      argsMax: 0,
    },
  ],
  [
    'send-need-reboot',
    {
      summary: 'Signal that this machine needs a reboot to finish an update',
      description:
        'locksmithd then reboots the machine according to its strategy. To cancel the reboot:\n' +
        'update_engine_client -reset_status',
      argsUsage: '',
      argsMax: 0,
    },
  ],
  [
    'set-max',
    {
      summary: 'Set how many machines may hold the reboot lock at a time',
      description: 'Machines that hold the lock keep it. With 0, no other machine can acquire it.',
      argsUsage: 'NUMBER',
      // set-max prints its own error for extra arguments.
      argsMax: Infinity,
    },
  ],
  [
    'status',
    {
      summary: 'Print the number of free reboot slots, and the machines that hold the lock',
      description: 'How long and why each machine has held the lock is printed to stderr.',
      argsUsage: '',
      argsMax: 0,
    },
  ],
  [
    'unlock',
    {
      summary: 'Release the reboot lock of this machine, or of another one',
      description: 'Needed after "locksmithctl reboot", and for a machine that never came back.',
      argsUsage: '[MACHINE-ID]',
      argsMax: 1,
    },
  ],
]);
