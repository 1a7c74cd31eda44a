// Lists all kinds of faults, in the order in which help and error messages show them.
import { clock } from './clock.js';
import { corrupt } from './corrupt.js';
import { cut } from './cut.js';
import { discovery } from './discovery.js';
import { disk } from './disk.js';
import { drop } from './drop.js';
import { ipChange } from './ip-change.js';
import { kill } from './kill.js';
import { noLeader } from './no-leader.js';
import { pause } from './pause.js';
import { powerLoss } from './power-loss.js';
import { refuse } from './refuse.js';
import { reset } from './reset.js';
import { slow } from './slow.js';
import { stop } from './stop.js';

export const faultDescriptors = {
  kill,
  pause,
  stop,
  'power-loss': powerLoss,
  corrupt,
  'ip-change': ipChange,
  disk,
  clock,
  discovery,
  'no-leader': noLeader,
  cut,
  refuse,
  reset,
  slow,
  drop,
};
