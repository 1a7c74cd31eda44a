// Lets a probe wrap methods of the store's compiled classes.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packagesDir } from './probed-cluster.js';

export async function importPackageFile<Module>(file: string): Promise<Module> {
  return (await import(pathToFileURL(join(packagesDir, file)).href)) as Module;
}

export async function wrapMethod<Result>(
  file: string,
  name: `${string}.${string}`,
  wrapper: (run: () => Result, args: never, self: never) => Result,
): Promise<void> {
  type Method = (this: never, ...args: unknown[]) => Result;
  const [className = '', methodName = ''] = name.split('.');
  const module =
    await importPackageFile<Record<string, { prototype: Record<string, Method> }>>(file);
  const prototype = module[className]?.prototype;
  const original = prototype?.[methodName];
  if (prototype === undefined || original === undefined) throw new Error(`${file} has no ${name}`);
  prototype[methodName] = function (...args) {
    return wrapper(() => original.apply(this, args), args as never, this);
  };
}
