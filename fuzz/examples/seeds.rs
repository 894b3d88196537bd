//! Writes the seeds of each target into `corpus/TARGET`, below the current folder.

use std::path::Path;
use std::{fs, io};

fn main() -> io::Result<()> {
    for target in tessera_fuzz::TARGETS {
        let folder = Path::new("corpus").join(target.name);
        fs::create_dir_all(&folder)?;
        for (number, seed) in target.seeds().enumerate() {
            fs::write(folder.join(format!("seed-{number}")), seed)?;
        }
    }
    Ok(())
}
