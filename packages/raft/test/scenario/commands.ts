// The commands of the scenario language. Each one appends lines to the scenario's output.
import { defaultConfig } from '../../src/index.js';
import type { Args } from './args.js';
import type { Story } from './story.js';

const kinds = ['add', 'remove', 'update', 'addLearner'] as const;

export const commands = {
  /** `campaign n1` starts an election immediately. */
  campaign(story, args) {
    const id = args.word(0);
    story.core(id).campaign();
    story.pump(id);
  },

  /** `change n1 add n4` proposes a membership change to n1. */
  change(story, args) {
    const id = args.word(0);
    const kind = kinds.find((known) => known === args.word(1));
    if (kind === undefined) throw new Error(`a change is one of ${kinds.join(', ')}`);
    const context = new Uint8Array(0);
    const answer = story.core(id).proposeMembership({ kind, node: args.word(2), context });
    story.say(answer.ok ? `the change is ${answer.index}/${answer.term}` : answer.reason);
    story.pump(id);
  },

  /**
   * `cluster n1=1,1,2 n2=1 n3= [set.preVote=off] ...` creates members. Each list gives the terms of
   * the log entries after index 1.
   */
  cluster(story, args) {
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
    story.configure(config);
    for (const [id, log] of logs) story.add(id, [...logs.keys()], log);
  },

  /** `compact n1 5 [keep=4]` gives n1 a durable snapshot at index 5 and discards the entries before `keep`. */
  compact(story, args) {
    const index = args.number(1);
    story.compact(args.word(0), index, args.numberOption('keep') ?? index + 1);
  },

  /** `crash n1` kills n1. Its unsaved writes and incoming messages are lost. */
  crash(story, args) {
    story.crash(args.word(0));
  },

  /** `cut n1 n2 n3` drops all messages between n1 and the other named members until `heal`. */
  cut(story, args) {
    const [id, ...others] = args.words;
    for (const other of others) story.cut(id!, other);
  },

  /**
   * `deliver n1 n2 [last] [keep]` delivers the oldest message from n1 to n2, or the newest with
   * `last`. With `keep`, a copy stays in flight.
   */
  deliver(story, args) {
    const [from, to, ...how] = args.words;
    const fits = story.queue.filter((message) => message.from === from && message.to === to);
    const message = how.includes('last') ? fits.at(-1) : fits[0];
    if (message === undefined) throw new Error(`no message in flight from ${from} to ${to}`);
    if (!how.includes('keep')) story.queue.splice(story.queue.indexOf(message), 1);
    story.deliver(message);
  },

  /** `disk n1 hold` delays all saves of n1, and `disk n1 release` completes them. */
  disk(story, args) {
    const id = args.word(0);
    if (args.word(1) === 'hold') story.hold(id);
    else story.release(id);
  },

  /** `drop [n1 n2]` drops all messages in flight, or only those from n1 to n2. */
  drop(story, args) {
    const [from, to] = args.words;
    story.queue = story.queue.filter(
      (message) => from !== undefined && (message.from !== from || message.to !== to),
    );
  },

  /** `heal` restores all links. */
  heal(story, args) {
    if (args.words.length > 0) throw new Error('heal takes no arguments');
    story.join();
  },

  /** `join n4` starts a new member with an empty disk. */
  join(story, args) {
    story.add(args.word(0), [], []);
  },

  /** `log [n1 ...]` prints the durable log of each member. */
  log(story, args) {
    for (const id of args.words.length > 0 ? args.words : story.ids) {
      story.say(`${id} ${story.showLog(id)}`);
    }
  },

  /** `lost n2 n1` reports to n2 that the process of its leader n1 is gone. */
  lost(story, args) {
    const id = args.word(0);
    story.core(id).leaderLost(args.word(1));
    story.pump(id);
  },

  /** `propose n1 x y` proposes commands to n1, all before its next Ready. */
  propose(story, args) {
    const [id, ...commands] = args.words;
    for (const command of commands) {
      const data = Uint8Array.from(command, (letter) => letter.charCodeAt(0));
      const answer = story.core(id!).propose(data);
      story.say(answer.ok ? `${command} is ${answer.index}/${answer.term}` : answer.reason);
    }
    story.pump(id!);
  },

  /** `read n1 7` requests a linearizable read with ID 7 from n1. */
  read(story, args) {
    const id = args.word(0);
    const answer = story.core(id).requestRead(args.number(1));
    if (!answer.ok) story.say(answer.reason);
    story.pump(id);
  },

  /** `restart n1` starts n1 from the state on its disk. */
  restart(story, args) {
    story.start(args.word(0));
  },

  /** `run` delivers messages until none are in flight. `run quietly` also suppresses the output. */
  run(story, args) {
    const shown = story.lines.length;
    story.run();
    if (args.words[0] === 'quietly') story.lines.length = shown;
  },

  /** `status [n1 ...]` prints each member's role and indexes, and a leader's progress for each follower. */
  status(story, args) {
    for (const id of args.words.length > 0 ? args.words : story.ids) {
      const status = story.core(id).status();
      const { role, term, leader, commit, applied, voters, learners, progress } = status;
      const others = learners.length === 0 ? '' : ` learners ${learners.join(' ')}`;
      const place = `commit ${commit} applied ${applied} voters ${voters.join(' ')}${others}`;
      story.say(`${id} ${role} term ${term} leader ${leader ?? '-'} ${place}`);
      for (const [other, { state, match, next, inflight }] of progress) {
        story.say(`  ${other} ${state} match ${match} next ${next} inflight ${inflight}`);
      }
    }
  },

  /** `tick n1 10` advances the clock of one member. */
  tick(story, args) {
    const id = args.word(0);
    const count = args.words.length > 1 ? args.number(1) : 1;
    for (let i = 0; i < count; i += 1) {
      story.core(id).tick();
      story.pump(id);
    }
  },

  /** `transfer n1 n2` transfers leadership from n1 to n2. */
  transfer(story, args) {
    const id = args.word(0);
    const answer = story.core(id).transferLeadership(args.word(1));
    if (!answer.ok) story.say(answer.reason);
    story.pump(id);
  },

  /** `unreachable n1 n2` reports to n1 that its connection to n2 was lost. */
  unreachable(story, args) {
    const id = args.word(0);
    story.core(id).reportUnreachable(args.word(1));
    story.pump(id);
  },

  /** `wake n1` fires the wake-up timer that n1 requested. */
  wake(story, args) {
    story.wake(args.word(0));
  },
} satisfies Readonly<Record<string, (story: Story, args: Args) => void>>;
