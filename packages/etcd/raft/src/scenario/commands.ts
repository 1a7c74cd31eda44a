// The commands of the scenario language. docs/reference/raft-scenarios.md describes them.
import { RaftError, defaultConfig } from '../index.js';
import type { AcceptedProposal, MembershipChange, Message, Rejection } from '../index.js';
import { Violation } from '../testing/index.js';
import { formatEntries, formatStatus } from '../trace/format.js';
import { Args, ScriptError, parseNumber } from './args.js';
import { expectRecovery } from './recovery.js';
import type { Scenario } from './scenario.js';

/** A command returns a reason if it does not apply, which depends on what the core under test has done. */
type Command = (scenario: Scenario, args: Args) => string | undefined;

/** The settings of the `cluster` command, with their defaults. */
export const settings = new Map(Object.entries({ askerConfirms: false, ...defaultConfig }));

/** The key is the command's usage, against which `Args` validates the arguments. */
const commandsByUsage: Readonly<Record<string, Command>> = {
  'cluster NAME=TERMS... [set.SETTING=VALUE...]': bootCluster,
  'join NAME'(scenario, { words: [id = ''] }) {
    const hardState = { term: 0, vote: undefined, commit: 0 };
    scenario.add(id, { hardState, snapshot: undefined, entries: [] });
  },
  'campaign NODE'(scenario, { node }) {
    scenario.input(node, 'times out', ({ core }) => core.campaign());
  },
  'tick NODE [COUNT]'(scenario, { node, words: [, count = '1'] }) {
    scenario.recorder?.begin(node, `waits ${count} ${count === '1' ? 'tick' : 'ticks'}`);
    for (let i = parseNumber(count, 10_000); i > 0; i -= 1)
      scenario.input(node, undefined, ({ core }) => core.tick());
  },
  'wake NODE'(scenario, { node }) {
    scenario.input(node, 'wakes up', ({ core, wakeToken = 0 }) => core.wake(wakeToken));
  },
  'propose NODE VALUE...'(scenario, { node, words }) {
    scenario.input(node, 'gets a write from a client', ({ core }) => {
      for (const value of words.slice(1)) {
        const data = new Uint8Array(value.length).map((_, i) => value.charCodeAt(i));
        printResult(scenario, node, value, core.propose(data));
      }
    });
  },
  'read NODE ID [via=NODE]'(scenario, { node, words: [, idText = ''], options }) {
    const [id, via = node] = [parseNumber(idText), options.get('via')];
    if (scenario.member(node).reads.has(id)) throw new ScriptError(`read ${id} is still pending`);
    if (via !== node && scenario.member(via).core.leader !== node)
      return `${via} does not follow it`;
    scenario.input(node, `gets a read from ${via === node ? 'a client' : via}`, (member) => {
      const result = member.core.requestRead(id, via === node ? undefined : via);
      if (result.ok) member.beginRead(id, via, scenario.appliedMax, scenario.queue);
      else printRejection(scenario, node, result);
    });
    return undefined;
  },
  'change NODE add|addLearner|remove|update NAME'(scenario, { node, words: [, kind, name = ''] }) {
    const change = {
      kind: kind as MembershipChange['kind'],
      node: name,
      context: new Uint8Array(0),
    };
    scenario.input(node, `gets a request: ${kind} ${name}`, ({ core }) => {
      printResult(scenario, node, 'the change', core.proposeMembership(change));
    });
  },
  'transfer NODE NAME'(scenario, { node, peer }) {
    scenario.input(node, `gets a request: transfer to ${peer}`, ({ core }) => {
      const result = core.transferLeadership(peer);
      if (!result.ok) printRejection(scenario, node, result);
    });
  },
  'deliver NODE PEER [KIND] [last] [keep] [skip=COUNT]'(scenario, args) {
    const [{ node, peer, words }, { queue }] = [args, scenario];
    const kind = words[2] === 'last' || words[2] === 'keep' ? undefined : words[2];
    let skipCount = args.number('skip') ?? 0;
    const isOnLink = ({ from, to }: Message): boolean => from === node && to === peer;
    const isChosen = (message: Message): boolean =>
      isOnLink(message) && message.kind === (kind ?? message.kind) && (skipCount -= 1) < 0;
    const position = queue[words.includes('last') ? 'findLastIndex' : 'findIndex'](isChosen);
    const message = queue[position];
    if (message === undefined) {
      const kinds = queue.filter(isOnLink).map((other) => other.kind);
      return `no such message. In flight: ${kinds.join(' ') || 'nothing'}`;
    }
    if (!words.includes('keep')) queue.splice(position, 1);
    scenario.deliver(message);
    return undefined;
  },
  'run [quietly]'(scenario, { words }) {
    const lineCount = scenario.output?.length ?? 0;
    scenario.run();
    if (words.length > 0) scenario.output?.splice(lineCount);
  },
  'drop [NODE] [PEER]'(scenario, { words: [node, peer] }) {
    scenario.queue = scenario.queue.filter(
      ({ from, to }) => from !== (node ?? from) || to !== (peer ?? to),
    );
  },
  'cut NODE PEER...'(scenario, { node, words: [, ...peers] }) {
    for (const peer of peers) scenario.cuts.add(`${node} ${peer}`).add(`${peer} ${node}`);
    scenario.recorder?.begin(node, `is cut off from ${peers.join(' ')}`);
  },
  heal(scenario) {
    scenario.cuts.clear();
    scenario.recorder?.begin(undefined, 'all links are healed');
  },
  'report NODE PEER gone|unreachable|reachable|snapshot-sent|snapshot-failed'(scenario, args) {
    const [node = '', peer = '', report] = args.words;
    scenario.input(node, `is told by its transport: ${peer} ${report}`, ({ core }) => {
      if (report === 'gone') core.leaderLost(peer);
      else if (report === 'unreachable') core.reportUnreachable(peer);
      else if (report === 'reachable') core.reportReachable(peer);
      else core.reportSnapshot(peer, report === 'snapshot-sent');
    });
  },
  'disk NODE hold|save|release'(scenario, { node, words: [, action] }) {
    scenario.input(node, action === 'hold' ? 'has a stalled disk' : 'finishes saving', (member) => {
      if (action !== 'save') member.isDiskHeld = action === 'hold';
      if (action !== 'hold') scenario.save(member, action === 'save' ? 1 : Infinity);
    });
  },
  'batch NODE start|end'(scenario, { node, words: [, action] }) {
    scenario.input(node, `${action}s a batch of inputs`, (member) => {
      member.isBatching = action === 'start';
    });
  },
  'compact NODE [INDEX] [keep=INDEX]'(scenario, args) {
    const index = args.number(1) ?? scenario.member(args.node).view.applied;
    const isCompacted = scenario.compact(args.node, index, args.number('keep'));
    return isCompacted ? undefined : `it has not applied entry ${index} since its last snapshot`;
  },
  'crash NODE [power] [saved=COUNT]'(scenario, args) {
    scenario.recorder?.begin(args.node, 'crashes');
    scenario.kill(args.node, args.words.length > 1, args.number('saved'));
    scenario.queue = scenario.queue.filter(({ to }) => to !== args.node);
  },
  'restart NODE [power] [saved=COUNT]'(scenario, args) {
    scenario.recorder?.begin(args.node, args.words.length > 1 ? 'loses power' : 'restarts');
    scenario.kill(args.node, args.words.length > 1, args.number('saved'));
    scenario.start(args.node);
  },
  recover: expectRecovery,
  'log [NODE...]'(scenario, { words }) {
    for (const id of words.length > 0 ? words : scenario.disks.keys()) {
      const { snapshot, entries } = scenario.disk(id);
      const base = snapshot === undefined ? 'nothing' : `${snapshot.index}/${snapshot.term}`;
      print(scenario, [`${id} after ${base}: ${formatEntries(entries)}`.trimEnd()]);
    }
  },
  'status [NODE...]'(scenario, { words }) {
    for (const id of words.length > 0 ? words : scenario.disks.keys()) {
      const status = scenario.members.get(id)?.core.status();
      print(scenario, status === undefined ? [`${id} down`] : formatStatus(status));
    }
  },
};

const commands = new Map(
  Object.entries(commandsByUsage).map(([usage, run]) => [usage.split(' ')[0], { usage, run }]),
);

/**
 * Runs one line of a script, and returns the reason if it does not apply. Throws a `ScriptError` for a
 * mistake in the line, and a `Violation` if the line makes the core break an invariant or throw.
 * The search turns `isValidated` off for the lines that it writes.
 */
export function runCommand(
  scenario: Scenario,
  line: string,
  isValidated = true,
): string | undefined {
  const [name, ...rest] = line.split(' ');
  const command = commands.get(name);
  if (command === undefined)
    throw new ScriptError(
      `unknown command ${name}. Use one of: ${[...commands.keys()].join(', ')}`,
    );
  if ((name === 'cluster') !== (scenario.disks.size === 0))
    throw new ScriptError(
      'a script starts with its only "cluster" line, such as "cluster n1= n2="',
    );
  if (name === 'cluster' && rest.some((word) => !word.includes('=')))
    throw new ScriptError(
      'write a member with an empty log as "n1=", and a setting as "set.NAME=VALUE"',
    );
  try {
    const args = new Args(rest);
    if (isValidated) args.validate(command.usage, (id) => scenario.disk(id));
    return command.run(scenario, args);
  } catch (error) {
    if (error instanceof ScriptError || error instanceof Violation) throw error;
    throw scenario.results.first ?? new Violation('a member goes on', String(error));
  }
}

function bootCluster(scenario: Scenario, { options }: Args): undefined {
  const config: Record<string, boolean | number> = {};
  const logs = new Map<string, readonly number[]>();
  for (const [name, value] of options) {
    const setting = name.slice('set.'.length);
    if (!name.startsWith('set.'))
      logs.set(name, value ? value.split(',').map((term) => parseNumber(term, 1e6)) : []);
    else if (typeof settings.get(setting) === 'number') config[setting] = parseNumber(value);
    else if (settings.has(setting) && /^(on|off)$/.test(value)) config[setting] = value === 'on';
    else if (settings.has(setting)) throw new ScriptError(`${setting} must be on or off`);
    else throw new ScriptError(`unknown ${name}. Use one of: ${[...settings.keys()].join(', ')}`);
  }
  const isDescending = (log: readonly number[]): boolean =>
    log.some((term, i) => term < (log[i - 1] ?? 1));
  if (logs.size === 0 || logs.values().some(isDescending))
    throw new ScriptError('give each member the ascending terms of its log, such as n1=1,1,2');
  try {
    scenario.boot(config, logs);
  } catch (error) {
    if (error instanceof Violation)
      throw new ScriptError('logs must match up to an entry that they share');
    throw error instanceof RaftError ? new ScriptError(error.message) : error;
  }
}

function printResult(
  scenario: Scenario,
  id: string,
  name: string,
  result: AcceptedProposal | Rejection,
): void {
  if (result.ok) scenario.output?.push(`${name} is ${result.index}/${result.term}`);
  else printRejection(scenario, id, result);
}

function printRejection({ output, recorder }: Scenario, id: string, { reason }: Rejection): void {
  output?.push(reason);
  recorder?.begin(id, `rejects it: ${reason}`);
}

function print({ output, recorder }: Scenario, lines: readonly string[]): void {
  output?.push(...lines);
  for (const line of lines) recorder?.begin(undefined, line);
}
