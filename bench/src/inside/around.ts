// How a probe gets between the store and its own methods.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packagesFolder } from './probed-trio.js';

export async function load<Module>(file: string): Promise<Module> {
  return (await import(pathToFileURL(join(packagesFolder, file)).href)) as Module;
}

/** Puts `wrapper` in the place of a method, which it calls by `run`. */
export async function around<Result>(
  file: string,
  name: `${string}.${string}`,
  instead: (run: () => Result, words: never, self: never) => Result,
): Promise<void> {
  type Method = (this: never, ...words: unknown[]) => Result;
  const [owner = '', method = ''] = name.split('.');
  const module = await load<Record<string, { prototype: Record<string, Method> }>>(file);
  const prototype = module[owner]?.prototype;
  const original = prototype?.[method];
  if (prototype === undefined || original === undefined) throw new Error(`${file} has no ${name}`);
  prototype[method] = function (...words) {
    return instead(() => original.apply(this, words), words as never, this);
  };
}
