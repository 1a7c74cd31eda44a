// The systemctl commands that a unit in a cloud-config may have, each with its description.

export const unitCommands: Readonly<Record<string, (unit: string) => string>> = {
  start: (unit) => `starts ${unit}`,
  stop: (unit) => `stops ${unit}`,
  restart: (unit) => `restarts ${unit}`,
  reload: (unit) => `reloads ${unit}`,
  'try-restart': (unit) => `restarts ${unit} if it is running`,
  'reload-or-restart': (unit) => `reloads ${unit}, or restarts it`,
  'reload-or-try-restart': (unit) => `reloads ${unit}, or restarts it if it is running`,
};
