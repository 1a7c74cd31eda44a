// Lets a probe wrap methods of the store's compiled classes.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packagesFolder } from './probed-trio.js';

export async function load<Module>(file: string): Promise<Module> {
  return (await import(pathToFileURL(join(packagesFolder, file)).href)) as Module;
}

/** Replaces a method with `wrapper`, which calls the original through `run`. */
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
