// Runs conformance scripts. A script is a text file of steps separated by blank lines. Each step
// has comment lines, command lines, a "----" line and the store's output. If a step has several
// commands, each output repeats its command. There is one command per line:
//
//   set|create|update|cas|delete|cad PATH [value=V] [dir] [exp=MS] [refresh] [unique]
//                                         [recursive] [prevValue=V] [prevIndex=N]
//   get PATH [recursive] [sorted]         expire NOW         fill COUNT PATH
//   watch NAME PATH [recursive] [stream] [since=N]           close NAME
//   reload                                (restores into a new store and drops watchers)
//
// Run with UPDATE_GOLDENS=1 to rewrite the recorded output, then review the diff.
import { Store } from '@corral/v2-store';
import type { CommandResult, Event, NodeView, WriteCommand } from '@corral/v2-store';
import { takeSnapshot } from '../support/commands.js';

export type ScriptOptions = { readonly historyMax?: number };

/** Runs the script and returns it with the recorded output replaced by the actual output. */
export function runScript(text: string, options: ScriptOptions = {}): string {
  const runner = new ScriptRunner(options);
  const steps = text.trim().split(/\n\n+/);
  return `${steps.map((step) => runStep(runner, step)).join('\n\n')}\n`;
}

function runStep(runner: ScriptRunner, step: string): string {
  const lines = step.split('\n');
  const dividerIndex = lines.indexOf('----');
  const inputLines = dividerIndex < 0 ? lines : lines.slice(0, dividerIndex);
  const commands = inputLines.filter((line) => !line.startsWith('#'));
  if (commands.length === 0) return inputLines.join('\n');
  const hasSeveralCommands = commands.length > 1;
  const output = commands.flatMap((line) => [
    ...(hasSeveralCommands ? [`> ${line}`] : []),
    ...runner.run(line),
  ]);
  return [...inputLines, '----', ...output].join('\n');
}

class ScriptRunner {
  #store: Store;
  readonly #options: ScriptOptions;
  readonly #closers = new Map<string, () => void>();
  #watchOutput: string[] = [];

  constructor(options: ScriptOptions) {
    this.#options = options;
    this.#store = this.#createStore();
  }

  run(line: string): string[] {
    this.#watchOutput = [];
    const [verb = '', subject = '', ...tokens] = line.split(' ');
    const output = this.#execute(verb, subject, new CommandArgs(tokens));
    return [...output, ...this.#watchOutput];
  }

  #execute(verb: string, subject: string, args: CommandArgs): string[] {
    const store = this.#store;
    switch (verb) {
      case 'get':
        return [
          ...formatResult(
            store.get(subject, { recursive: args.has('recursive'), sorted: args.has('sorted') }),
          ),
        ];
      case 'expire':
        return store.expire(Number(subject)).flatMap((event) => formatEvent(event));
      case 'fill':
        for (let count = Number(subject); count > 0; count -= 1) {
          store.apply(parseWriteCommand('set', args.first, new CommandArgs([])));
        }
        return [`index ${store.index}`];
      case 'watch':
        return this.#watch(subject, args);
      case 'close':
        this.#closers.get(subject)?.();
        return [`watchers ${store.stats().watchers}`];
      case 'reload':
        return this.#reload();
      default:
        return [...formatResult(store.apply(parseWriteCommand(verb, subject, args)))];
    }
  }

  #watch(name: string, args: CommandArgs): string[] {
    const options = {
      path: args.first,
      recursive: args.has('recursive'),
      stream: args.has('stream'),
      sinceIndex: Number(args.option('since') ?? 0),
    };
    const result = this.#store.watch(options, (event) => {
      this.#watchOutput.push(
        `  ${name} receives ${event.action} ${event.node.key} @${event.storeIndex}`,
      );
    });
    if (!result.ok) return [...formatResult(result)];
    this.#closers.set(name, () => result.watcher.close());
    return [`watching from index ${result.watcher.startIndex}`];
  }

  #reload(): string[] {
    const hashBefore = this.#store.hash();
    const chunks = takeSnapshot(this.#store, 64);
    this.#store = this.#createStore();
    this.#store.restore(chunks);
    return [
      `index ${this.#store.index}, hash ${this.#store.hash() === hashBefore ? 'same' : 'OTHER'}`,
    ];
  }

  #createStore(): Store {
    return new Store({ namespaces: ['/0', '/1'], ...this.#options });
  }
}

class CommandArgs {
  readonly #tokens: readonly string[];

  constructor(tokens: readonly string[]) {
    this.#tokens = tokens;
  }

  get first(): string {
    return this.#tokens[0] ?? '';
  }

  has(name: string): boolean {
    return this.#tokens.includes(name);
  }

  option(name: string): string | undefined {
    return this.#tokens.find((token) => token.startsWith(`${name}=`))?.slice(name.length + 1);
  }
}

function parseWriteCommand(verb: string, path: string, args: CommandArgs): WriteCommand {
  const expiration = args.option('exp');
  const content = {
    path,
    value: args.option('value') ?? '',
    dir: args.has('dir'),
    expiration: expiration === undefined ? undefined : Number(expiration),
    refresh: args.has('refresh'),
  };
  const compare = {
    prevValue: args.option('prevValue'),
    prevIndex: Number(args.option('prevIndex') ?? 0),
  };
  switch (verb) {
    case 'set':
    case 'update':
      return { kind: verb, ...content };
    case 'create':
      return { kind: verb, ...content, unique: args.has('unique') };
    case 'cas':
      return { kind: 'compareAndSwap', ...content, ...compare };
    case 'delete':
      return { kind: verb, path, dir: args.has('dir'), recursive: args.has('recursive') };
    case 'cad':
      return { kind: 'compareAndDelete', path, ...compare };
    default:
      throw new Error(`unknown script command "${verb}"`);
  }
}

function formatResult(result: CommandResult): string[] {
  if (result.ok) return formatEvent(result.event);
  const { code, cause, index } = result.error;
  return [`rejected ${code} "${cause}" index ${index}`];
}

function formatEvent(event: Event): string[] {
  const flags = `${event.created ? ', created' : ''}${event.refresh ? ', refresh' : ''}`;
  return [
    `${event.action} @${event.storeIndex}${flags}`,
    ...formatNode('  node', event.node),
    ...(event.prevNode === undefined ? [] : formatNode('  prev', event.prevNode)),
  ];
}

function formatNode(label: string, node: NodeView): string[] {
  const parts = [
    node.key,
    ...(node.dir ? ['dir'] : []),
    ...(node.value === undefined ? [] : [JSON.stringify(node.value)]),
    ...(node.expiration === undefined ? [] : [`exp=${node.expiration}`]),
    `modified=${node.modifiedIndex}`,
    `created=${node.createdIndex}`,
  ];
  const children = (node.nodes ?? []).flatMap((child) => formatNode(`${label}   `, child));
  return [`${label} ${parts.join(' ')}`, ...children];
}
