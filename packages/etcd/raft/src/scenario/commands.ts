// The commands of the scenario language. Each one appends lines to the scenario's output.
import { defaultConfig } from '../index.js';
import type { Args } from './args.js';
import type { Scenario } from './scenario.js';

const changeKinds = ['add', 'remove', 'update', 'addLearner'] as const;

export const commands = {
  /** `campaign n1` starts an election immediately. */
  campaign(scenario, args) {
    const id = args.positional(0);
    scenario.core(id).campaign();
    scenario.processReadys(id);
  },

  /** `change n1 add n4` proposes a membership change to n1. */
  change(scenario, args) {
    const id = args.positional(0);
    const kind = changeKinds.find((candidate) => candidate === args.positional(1));
    if (kind === undefined) throw new Error(`a change is one of ${changeKinds.join(', ')}`);
    const context = new Uint8Array(0);
    const result = scenario.core(id).proposeMembership({ kind, node: args.positional(2), context });
    scenario.print(result.ok ? `the change is ${result.index}/${result.term}` : result.reason);
    scenario.processReadys(id);
  },

  /**
   * `cluster n1=1,1,2 n2=1 n3= [set.preVote=off] ...` creates members. Each list gives the terms of
   * that member's log entries, starting at index 2. `set.` options override the Raft config.
   */
  cluster(scenario, args) {
    const config: Record<string, boolean | number> = {};
    const logs = new Map<string, readonly number[]>();
    for (const [name, value] of args.options) {
      if (name.startsWith('set.')) {
        const field = name.slice('set.'.length);
        if (!(field in defaultConfig)) throw new Error(`unknown setting ${field}`);
        config[field] = value === 'on' || value === 'off' ? value === 'on' : Number(value);
      } else {
        logs.set(name, value === '' ? [] : value.split(',').map(Number));
      }
    }
    scenario.configure(config);
    for (const [id, log] of logs) scenario.add(id, [...logs.keys()], log);
  },

  /** `compact n1 5 [keep=4]` gives n1 a durable snapshot at index 5 and discards the entries before `keep`. */
  compact(scenario, args) {
    const index = args.number(1);
    scenario.compact(args.positional(0), index, args.numberOption('keep') ?? index + 1);
  },

  /** `crash n1` kills n1. Its unsaved writes and incoming messages are lost. */
  crash(scenario, args) {
    scenario.crash(args.positional(0));
  },

  /** `cut n1 n2 n3` drops all messages between n1 and the other named members until `heal`. */
  cut(scenario, args) {
    const [id = '', ...others] = args.positionals;
    for (const other of others) scenario.cut(id, other);
  },

  /**
   * `deliver n1 n2 [last] [keep]` delivers the oldest message from n1 to n2, or the newest with
   * `last`. With `keep`, a copy stays in flight.
   */
  deliver(scenario, args) {
    const [from, to, ...flags] = args.positionals;
    const matching = scenario.queue.filter((message) => message.from === from && message.to === to);
    const message = flags.includes('last') ? matching.at(-1) : matching[0];
    if (message === undefined) throw new Error(`no message in flight from ${from} to ${to}`);
    if (!flags.includes('keep')) scenario.queue.splice(scenario.queue.indexOf(message), 1);
    scenario.deliver(message);
  },

  /** `disk n1 hold` delays all saves of n1, and `disk n1 release` completes them. */
  disk(scenario, args) {
    const id = args.positional(0);
    if (args.positional(1) === 'hold') scenario.holdDisk(id);
    else scenario.releaseDisk(id);
  },

  /** `drop [n1 n2]` drops all messages in flight, or only those from n1 to n2. */
  drop(scenario, args) {
    const [from, to] = args.positionals;
    scenario.queue = scenario.queue.filter(
      (message) => from !== undefined && (message.from !== from || message.to !== to),
    );
  },

  /** `heal` restores all links. */
  heal(scenario, args) {
    if (args.positionals.length > 0) throw new Error('heal takes no arguments');
    scenario.heal();
  },

  /** `join n4` starts a new member with an empty disk. */
  join(scenario, args) {
    scenario.add(args.positional(0), [], []);
  },

  /** `log [n1 ...]` prints the durable log of each member. */
  log(scenario, args) {
    for (const id of args.positionals.length > 0 ? args.positionals : scenario.ids) {
      scenario.print(`${id} ${scenario.formatLog(id)}`);
    }
  },

  /** `lost n2 n1` reports to n2 that the process of its leader n1 is gone. */
  lost(scenario, args) {
    const id = args.positional(0);
    scenario.core(id).leaderLost(args.positional(1));
    scenario.processReadys(id);
  },

  /** `propose n1 x y` proposes commands to n1, all before its next Ready. */
  propose(scenario, args) {
    const [id = '', ...commands] = args.positionals;
    for (const command of commands) {
      const data = Uint8Array.from(command, (char) => char.charCodeAt(0));
      const result = scenario.core(id).propose(data);
      scenario.print(result.ok ? `${command} is ${result.index}/${result.term}` : result.reason);
    }
    scenario.processReadys(id);
  },

  /** `read n1 7` requests a linearizable read with ID 7 from n1. */
  read(scenario, args) {
    const id = args.positional(0);
    const result = scenario.core(id).requestRead(args.number(1));
    if (!result.ok) scenario.print(result.reason);
    scenario.processReadys(id);
  },

  /** `restart n1` starts n1 from the state on its disk. */
  restart(scenario, args) {
    scenario.start(args.positional(0));
  },

  /** `run` delivers messages until none are in flight. `run quietly` also suppresses the output. */
  run(scenario, args) {
    const lineCount = scenario.lines.length;
    scenario.run();
    if (args.positionals[0] === 'quietly') scenario.lines.length = lineCount;
  },

  /** `status [n1 ...]` prints each member's role and indexes, and a leader's progress for each follower. */
  status(scenario, args) {
    for (const id of args.positionals.length > 0 ? args.positionals : scenario.ids) {
      const status = scenario.core(id).status();
      const { role, term, leader, commit, applied, voters, learners, progress } = status;
      const learnerText = learners.length === 0 ? '' : ` learners ${learners.join(' ')}`;
      const summary = `commit ${commit} applied ${applied} voters ${voters.join(' ')}${learnerText}`;
      scenario.print(`${id} ${role} term ${term} leader ${leader ?? '-'} ${summary}`);
      for (const [other, { state, match, next, inflight }] of progress) {
        scenario.print(`  ${other} ${state} match ${match} next ${next} inflight ${inflight}`);
      }
    }
  },

  /** `tick n1 10` advances the clock of one member. */
  tick(scenario, args) {
    const id = args.positional(0);
    const count = args.positionals.length > 1 ? args.number(1) : 1;
    for (let i = 0; i < count; i += 1) {
      scenario.core(id).tick();
      scenario.processReadys(id);
    }
  },

  /** `transfer n1 n2` transfers leadership from n1 to n2. */
  transfer(scenario, args) {
    const id = args.positional(0);
    const result = scenario.core(id).transferLeadership(args.positional(1));
    if (!result.ok) scenario.print(result.reason);
    scenario.processReadys(id);
  },

  /** `unreachable n1 n2` reports to n1 that its connection to n2 was lost. */
  unreachable(scenario, args) {
    const id = args.positional(0);
    scenario.core(id).reportUnreachable(args.positional(1));
    scenario.processReadys(id);
  },

  /** `wake n1` fires the wake-up timer that n1 requested. */
  wake(scenario, args) {
    scenario.wake(args.positional(0));
  },
} satisfies Readonly<Record<string, (scenario: Scenario, args: Args) => void>>;
