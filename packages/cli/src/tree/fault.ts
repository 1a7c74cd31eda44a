// The words of `corral fault`; what they do is in commands/fault.ts.
import {
  linkFaultKinds,
  linkFaults,
  measures,
  nodeFaultKinds,
  nodeFaults,
  wholeFaults,
} from '@corral/trials/faults';
import { Option } from 'commander';
import type { Command } from 'commander';
import type { FaultFlags } from '../commands/fault.js';
import type { Context } from '../context/context.js';
import { addList, addListOutput, addName, addOutput } from './options.js';

const load = () => import('../commands/fault.js');

export function addFaults(program: Command, context: Context): void {
  const fault = program
    .command('fault')
    .description('break the cluster, and mend it')
    .addHelpText(
      'after',
      `
Targets are node names or roles: leader, follower, worker, any; discovery can be killed and stopped,
too. Links are FROM:TO and mean what travels from the one to the other; FROM alone means from it to
all nodes. One end may be client: the programs of this machine that use the addresses of "corral env".
With plain processes a cut stalls the bytes of a link, and a connection dialled during a cut is
silent. Lost packets cannot be imitated: drop says so. Programs of other make dial nodes directly
and do not notice what is done to links.
With containers packets are dropped inside the node, for every program. Lost packets can be had; a
delay only where the kernel has netem.`,
    );
  addNodeFaults(fault, context);
  addPartitions(fault, context);
  addLinkFaults(fault, context);
  addRefused(fault, context);
  addHealing(fault, context);
}

function addNodeFaults(fault: Command, context: Context): void {
  for (const kind of nodeFaultKinds) {
    timed(fault.command(kind).description(nodeFaults[kind].help).argument('<target>')).action(
      async (target: string, flags: FaultFlags) =>
        (await load()).breakNode(kind, target, flags, context),
    );
  }
}

/** What cuts many links at once. */
function addPartitions(fault: Command, context: Context): void {
  timed(
    fault
      .command('partition')
      // As `status` calls it.
      .alias('cut')
      .description(linkFaults.cut.help)
      .argument(
        '<groups...>',
        'two groups with a slash between them; one group alone is cut off from all others',
      )
      .option('--one-way', 'only from the first group to the second'),
  ).action(async (words: readonly string[], flags: FaultFlags) =>
    (await load()).partition(words, flags, context),
  );
  timed(
    fault.command('isolate').description('cut a node off from all others').argument('<target>'),
  ).action(async (target: string, flags: FaultFlags) =>
    (await load()).isolate(target, flags, context),
  );
  timed(fault.command('no-leader').description(wholeFaults['no-leader'].help)).action(
    async (flags: FaultFlags) => (await load()).loseLeader(flags, context),
  );
}

function addLinkFaults(fault: Command, context: Context): void {
  for (const kind of linkFaultKinds.filter((one) => one !== 'cut')) {
    const { help, measures: names } = linkFaults[kind];
    const command = fault.command(kind).description(help).argument('<link>');
    for (const { flag, value, help: text, usual } of names.map((name) => measures[name])) {
      command.option(`--${flag} <${value}>`, text, usual);
    }
    // A reset is over at once.
    (kind === 'reset' ? checked(command) : timed(command)).action(
      async (link: string, flags: FaultFlags) =>
        (await load()).breakLink(kind, link, flags, context),
    );
  }
}

/** No help names them: the cluster refuses them with the reason, since all nodes share the machine's. */
function addRefused(fault: Command, context: Context): void {
  for (const kind of ['clock', 'disk'] as const) {
    timed(fault.command(kind, { hidden: true }).argument('<target>')).action(
      async (on: string, flags: FaultFlags) =>
        (await load()).breakMachine(kind, on, flags, context),
    );
  }
}

function addHealing(fault: Command, context: Context): void {
  checked(
    fault
      .command('heal')
      .description('undo faults; killed and paused nodes come back')
      .argument('[target]', 'a node, or the number of a fault')
      .option('--all', 'everything'),
  ).action(async (target: string | undefined, flags: FaultFlags) =>
    (await load()).heal(target, flags, context),
  );
  const list = addList(fault, 'faults in force').argument('[name]', 'name of the cluster');
  addListOutput(addName(list)).action(async (name: string | undefined, flags: FaultFlags) =>
    (await load()).runFaultList(name, flags, context),
  );
}

function timed(command: Command): Command {
  return checked(command)
    .option('--for <duration>', 'heal by itself after this time')
    .option('--no-wait', 'return as soon as it is in force, not after the next election');
}

function checked(command: Command): Command {
  return addOutput(addName(command)).addOption(new Option('--check').hideHelp());
}
