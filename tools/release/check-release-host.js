// Ends `npm run release` before it builds anything, if this host cannot build the archives.
if (process.platform !== 'linux') {
  console.error(
    'npm run release needs Linux, because it runs the Linux Node that goes into the archives. ' +
      'Run it in the dev container, or use "npm pack" for a package that works on macOS too.',
  );
  process.exit(5);
}
