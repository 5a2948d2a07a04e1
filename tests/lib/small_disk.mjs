// A small disk for one directory, so that tests can fill it: a file system in a file, mounted with
// a loop device. Needs root and loop devices; `SmallDisk.problem()` tells what is missing.
//
//   const disk = SmallDisk.make(dir, 400);      // 400 MiB of ext4, or btrfs, mounted at disk.path
//   disk.fillTo(100);                           // leaves 100 MiB free
//   disk.free();
//   disk.remove();
//
// It is always unmounted when the test's process ends.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const MiB = 1024 * 1024;
const formatOptions = { ext4: ['-q', '-F', '-m', '0'], btrfs: ['-q', '-f'] };
const smallest = { ext4: 8, btrfs: 128 }; // MiB

function run(program, args) {
  const { status, error, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${error?.message ?? stderr.trim()}`);
  return stdout;
}

export class SmallDisk {
  /* Tries to make a disk. Returns the reason why it is not possible, or null. */
  static problem(dir, type = 'ext4') {
    if (process.getuid() !== 0) return 'only root may mount';
    try {
      SmallDisk.make(path.join(dir, 'try'), smallest[type], type).remove();
      return null;
    } catch (error) {
      return error.message;
    }
  }

  static make(dir, mebibytes, type = 'ext4') {
    const disk = new SmallDisk();
    disk.file = `${dir}.${type}`;
    disk.path = dir;
    fs.mkdirSync(dir, { recursive: true });
    fs.closeSync(fs.openSync(disk.file, 'w'));
    fs.truncateSync(disk.file, mebibytes * MiB);
    disk.onExit = () => disk.#unmount();
    // Unmount before other handlers remove the directory.
    process.prependListener('exit', disk.onExit);
    try {
      run(`mkfs.${type}`, [...formatOptions[type], disk.file]);
      run('mount', ['-o', 'loop', disk.file, dir]);
    } catch (error) {
      disk.remove();
      throw error;
    }
    disk.isMounted = true;
    return disk;
  }

  get freeBytes() {
    const { bavail, bsize } = fs.statfsSync(this.path);
    return bavail * bsize;
  }

  /* Fills the disk until this many MiB are free. With 0, nothing more can be written. */
  fillTo(mebibytes) {
    const ballast = path.join(this.path, 'ballast');
    for (let piece = 64 * MiB; piece >= 4096; piece = piece > 65536 ? piece / 4 : 4096) {
      let isTaken = true;
      while (isTaken && this.freeBytes - piece >= mebibytes * MiB) {
        const size = fs.existsSync(ballast) ? fs.statSync(ballast).size : 0;
        isTaken = spawnSync('fallocate', ['-o', String(size), '-l', String(piece), ballast]).status === 0;
      }
      if (piece === 4096) return;
    }
  }

  /* btrfs only: makes a directory whose size `limit` can restrict. One for each disk. */
  makeLimited(dir) {
    run('btrfs', ['quota', 'enable', this.path]);
    run('btrfs', ['subvolume', 'create', dir]);
  }

  /* Sets the limit in KiB; null removes it. */
  limit(kibibytes) { run('btrfs', ['qgroup', 'limit', kibibytes === null ? 'none' : `${kibibytes}K`, '0/256', this.path]); }

  /* Writes everything back, so that btrfs needs new space for the next change to a page. */
  flush() { run('sync', ['-f', this.path]); }

  free() { fs.rmSync(path.join(this.path, 'ballast'), { force: true }); }

  /* Copies the disk's current state. Writes wait meanwhile. */
  remember() {
    run('fsfreeze', ['--freeze', this.path]);
    try {
      run('cp', ['--sparse=always', this.file, `${this.file}.then`]);
    } finally {
      run('fsfreeze', ['--unfreeze', this.path]);
    }
  }

  /* Mounts the disk again, as after a power cut: data that was not flushed is gone. With `lie`,
   * everything since `remember` is gone. */
  remount({ lie = false } = {}) {
    // A process that has just ended may still hold files for a moment.
    for (let tries = 1; ; tries++) {
      try {
        run('umount', [this.path]);
        break;
      } catch (error) {
        if (tries === 50 || !/busy/.test(error.message)) throw error;
        run('sleep', ['0.1']);
      }
    }
    if (lie) fs.renameSync(`${this.file}.then`, this.file);
    // Another test's new mount namespace may still have the disk. Mounting the same file would then
    // give the same file system, which is shut down.
    if (run('losetup', ['--associated', this.file]) !== '') {
      run('cp', ['--sparse=always', this.file, `${this.file}.new`]);
      fs.renameSync(`${this.file}.new`, this.file);
    }
    run('mount', ['-o', 'loop', this.file, this.path]);
  }

  #unmount() {
    if (this.isMounted) spawnSync('umount', ['-l', this.path]);
    this.isMounted = false;
  }

  remove() {
    this.#unmount();
    process.off('exit', this.onExit);
    fs.rmSync(this.file, { force: true });
    fs.rmSync(this.path, { recursive: true, force: true });
  }
}
