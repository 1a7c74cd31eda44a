// From the events of a listing to tests that can be run.
import { TestListingError } from '../runner.js';
import type { Exit, Test, RunnerContext } from '../runner.js';
import { openChannel } from './events.js';
import type { Event, Listed } from './events.js';
import { relativePath } from './paths.js';
import { resultOf } from './results.js';

export type Listing = { readonly events: readonly Event[]; readonly exit: Exit };

export async function runListing(words: readonly string[], bench: RunnerContext): Promise<Listing> {
  const channel = openChannel(bench);
  const exit = await bench.exec({ words, env: channel.env });
  return { events: channel.events(), exit };
}

export function listingFailed(runner: string, { code, lines }: Exit): TestListingError {
  const said = lines.filter((line) => !/^\s+at /.test(line)).slice(-8);
  const reason = `${runner} exited with ${code} and did not list its tests`;
  return new TestListingError(said.length === 0 ? reason : `${reason}:\n${said.join('\n')}`);
}

export function listedIn(events: readonly Event[]): readonly Listed[] {
  return events.filter((event) => event.type === 'test');
}

/** For runners that load files in parallel, and so have no order of their own. */
export function byFile(listed: readonly Listed[]): readonly Listed[] {
  const key = ({ file, project = '' }: Listed): string => `${file}\0${project}`;
  return listed.toSorted((a, b) => Number(key(a) > key(b)) - Number(key(a) < key(b)));
}

export type Recipe = {
  words(test: Listed): readonly string[];
  /** More for the plugin's request. */
  readonly request?: object;
  /** Adds what only the process around the plugin knows. */
  complete?(events: readonly Event[], exit: Exit): readonly Event[];
};

export function testsOf(listed: readonly Listed[], bench: RunnerContext, recipe: Recipe): Test[] {
  const ids = new Set<string>();
  return listed.map((test) => {
    const path = relativePath(test.file, bench.cwd);
    const file = test.project ? `[${test.project}] ${path}` : path;
    // Plugins number repeated titles. What is left is a title that has the separator in it.
    const name = [file, ...test.titles].join(' > ');
    let id = name;
    for (let count = 2; ids.has(id); count++) id = `${name} #${count}`;
    ids.add(id);
    return {
      id,
      group: [file, ...test.titles.slice(0, -1)].join(' > '),
      start() {
        const channel = openChannel(bench, test, recipe.request);
        return {
          invocation: { words: recipe.words(test), env: channel.env },
          read(exit) {
            const events = channel.events();
            const place = { file: test.file, cwd: bench.cwd };
            return resultOf(recipe.complete?.(events, exit) ?? events, exit, place);
          },
        };
      },
    };
  });
}
