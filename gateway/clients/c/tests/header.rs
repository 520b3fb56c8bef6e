//! The committed header is that of the source. `HEADER_WRITE=1` writes it.

#[test]
fn the_header_is_current() {
    let config = cbindgen::Config::from_file("cbindgen.toml").unwrap();
    let bindings = cbindgen::Builder::new().with_config(config).with_src("src/lib.rs").generate();
    let mut header = Vec::new();
    bindings.unwrap().write(&mut header);
    if std::env::var_os("HEADER_WRITE").is_some() {
        std::fs::write("include/portcullis.h", &header).unwrap();
    }
    assert!(std::fs::read("include/portcullis.h").unwrap() == header, "run scripts/generate");
}
