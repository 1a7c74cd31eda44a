// Runs inside a bundle, and writes the embedded files of a library to disk. library-files.ts copies the text of
// the function into the bundle, so the function must not refer to anything else in this module.

export type EmbeddedFile = readonly [path: string, mode: number, base64: string];

type ModuleLocation = Readonly<Record<'filename' | 'dirname' | 'url', string>> & {
  readonly require: NodeJS.Require;
};

/**
 * Returns a function that gives the `import.meta` and the `require` of a file in the library. Its first call
 * writes the files. A killed program leaves them behind. Process nodes share the host's /tmp, so they use the
 * directory of their control socket, which is removed with the node.
 */
export function createLibraryLocator(
  files: readonly EmbeddedFile[],
  env: NodeJS.ProcessEnv,
): (file: string) => ModuleLocation {
  const fs = process.getBuiltinModule('node:fs');
  const paths = process.getBuiltinModule('node:path');
  let root: string | undefined;
  return (file) => {
    root ??= unpack();
    const filename = paths.join(root, file);
    const url = process.getBuiltinModule('node:url').pathToFileURL(filename).href;
    const load = process.getBuiltinModule('node:module').createRequire(url);
    return { filename, url, dirname: paths.dirname(filename), require: load };
  };

  function unpack(): string {
    const socket = env['CORRAL_UNITS'];
    const parent =
      socket === undefined ? process.getBuiltinModule('node:os').tmpdir() : paths.dirname(socket);
    fs.mkdirSync(parent, { recursive: true });
    const dir = fs.mkdtempSync(paths.join(parent, 'corral-library-'));
    process.once('exit', () => fs.rmSync(dir, { recursive: true, force: true }));
    for (const [path, mode, base64] of files) {
      fs.mkdirSync(paths.dirname(paths.join(dir, path)), { recursive: true });
      fs.writeFileSync(paths.join(dir, path), Buffer.from(base64, 'base64'), { mode });
    }
    return dir;
  }
}
