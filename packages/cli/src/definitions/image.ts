// Defines `corral image build`, `load`, `ls` and `rm`. The implementation is in commands/image.ts.
import { componentImages } from '@corral/kit/builtin-programs';
import type { Command } from 'commander';
import type { BuildFlags, ListFlags, RemoveFlags } from '../commands/image.js';
import type { CommonOptions } from '../options/output-format.js';
import type { Context } from '../context/context.js';
import {
  addListCommand,
  addListOutputOption,
  addOutputOption,
  addVerbosityOptions,
} from './options.js';

export function addImageCommands(program: Command, context: Context): void {
  const image = program
    .command('image')
    .helpCommand(false)
    .description('manage the container images of nodes and components: build, load, ls, rm');
  addVerbosityOptions(
    addOutputOption(
      image
        .command('build')
        .description(
          'build missing images; the base image is pulled from a registry only on macOS, or if Debian cannot be built locally',
        )
        .argument('[targets...]', `node, ${componentImages.join(', ')}, cli, cluster; or all`)
        .option('--mirror <url>', 'the Debian mirror to download packages from')
        .option('--base <image>', 'the base image; it must contain Node and apt')
        .option('--pull', 'pull the base image first (--base, or else node:26-trixie-slim)')
        .option('--no-pull', 'never pull a base image')
        .option('--no-latest', 'leave the tag latest as it is'),
    ),
  ).action(async (targets: readonly string[], flags: BuildFlags) =>
    (await import('../commands/image.js')).runImageBuild(targets, flags, context),
  );
  addVerbosityOptions(
    addOutputOption(
      image
        .command('load')
        .description(
          "load an archive from docker save into this machine's Docker; for nodes, see corral node load-image",
        )
        .argument('<file>', 'the archive, or - for stdin'),
    ),
  ).action(async (file: string, flags: CommonOptions) =>
    (await import('../commands/image.js')).runImageLoad(file, flags, context),
  );
  addVerbosityOptions(
    addListOutputOption(
      addListCommand(image, "list Corral's images").option(
        '--layers',
        'list the images from --load-image and --compose whose layers all clusters on this engine share',
      ),
    ),
  ).action(async (flags: ListFlags) =>
    (await import('../commands/image.js')).runImageList(flags, context),
  );
  addVerbosityOptions(
    addOutputOption(
      image
        .command('rm')
        .description('remove images by target, tag or reference')
        .argument(
          '[names...]',
          'the images to remove; "layers" names the shared layers that no cluster uses',
        )
        .option(
          '--all',
          "remove all of Corral's images, including their Debian base image and the unused layers",
        ),
    ),
  ).action(async (names: readonly string[], flags: RemoveFlags) =>
    (await import('../commands/image.js')).runImageRemove(names, flags, context),
  );
}
