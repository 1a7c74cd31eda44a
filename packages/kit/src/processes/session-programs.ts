// Recognizes the user's own browser and terminal multiplexer. A run may start one, for example to show a report, but
// it then also holds the windows that the user opens. An instance that a test has made for itself does not count.
import type { ProcessEntry } from '../system/operating-system.js';

/** Process names, which Linux cuts to 15 bytes. */
const browserPattern =
  /^(chrome|chromium(-browse.*)?|google-chrome.*|msedge|brave(-browser)?|opera|vivaldi-bin|firefox(-bin|-esr)?|librewolf|epiphany)$/;
/** macOS cuts names to 16 bytes. `Google Chrome fo` is Chrome for Testing, which is not the user's browser. */
const macBrowserPattern =
  /^(Google Chrome( Be| Ca| De)?|Chromium|Microsoft Edge|Brave Browser|Opera|Vivaldi|Safari|Arc)$/;
/** The flags of a headless or automated browser, and of one with a profile of its own. */
const testBrowserPattern =
  / --?(headless|remote-debugging-\w+|enable-automation|automation-mode|marionette|juggler-pipe|user-data-dir|profile)([ =]|$)/;
/** A browser's helper lacks those flags. It is spared only as a descendant of the user's browser. */
const browserHelperPattern = / (--type=|-contentproc )/;
/** Chrome detaches this process. It exits with its browser. */
const crashHandlerName = 'chrome_crashpad';

export function isSessionProgram({
  name,
  args,
  environment,
  parentPid,
}: Pick<ProcessEntry, 'name' | 'args' | 'environment'> & { readonly parentPid?: number }): boolean {
  // Match against the joined arguments, because Chrome sets its process title, which puts the whole command
  // line into the first argument.
  const commandLine = args.join(' ');
  if (browserPattern.test(name) || macBrowserPattern.test(name)) {
    // Do not count a headless Firefox as the user's browser. The same goes for a process whose flags are
    // unknown because its command line is empty, as it is during an exec.
    if (commandLine === '' || environment.some((entry) => /^MOZ_HEADLESS=./.test(entry)))
      return false;
    return !testBrowserPattern.test(commandLine) && !browserHelperPattern.test(commandLine);
  }
  // Match a tmux server, unless -L or -S made it a private one. On macOS, the server has the same name as a
  // client, so recognize it by its parent, PID 1.
  if (name === 'tmux: server' || (name === 'tmux' && parentPid === 1))
    return !/^\S+( -[2CDlNuv]+| -[cfT] ?\S+)* -[2CDlNuv]*[LS]/.test(commandLine);
  // The server of GNU Screen has its name in capitals.
  return name.startsWith(crashHandlerName) || /^SCREEN( |$)/.test(commandLine);
}
