//! The primitives of the Noise protocol on AWS-LC, the library that TLS already links.
//!
//! `snow` has no resolver for AWS-LC. This one provides what the patterns in `encrypted.rs` need:
//! X25519, SHA-256, AES-256-GCM and ChaCha20-Poly1305. A message is encrypted or decrypted from one
//! buffer of the caller into another, without an allocation or a copy.

use super::records::TAG_BYTES;
use aws_lc_rs::aead::{self, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::agreement::{self, PrivateKey, UnparsedPublicKey};
use aws_lc_rs::digest::{self, SHA256};
use snow::Error;
use snow::params::{CipherChoice, DHChoice, HashChoice};
use snow::resolvers::CryptoResolver;
use snow::types::{Cipher, Dh, Hash, Random};

/// Length of a cipher key, and of a private or public X25519 key.
const KEY_BYTES: usize = 32;

/// Provides `snow` with the primitives of AWS-LC.
pub(super) struct AwsLcResolver;

impl CryptoResolver for AwsLcResolver {
    fn resolve_rng(&self) -> Option<Box<dyn Random>> {
        Some(Box::new(KernelRandom))
    }

    fn resolve_dh(&self, choice: &DHChoice) -> Option<Box<dyn Dh>> {
        match choice {
            DHChoice::Curve25519 => Some(Box::new(X25519::default())),
            _ => None,
        }
    }

    fn resolve_hash(&self, choice: &HashChoice) -> Option<Box<dyn Hash>> {
        match choice {
            HashChoice::SHA256 => Some(Box::new(Sha256(digest::Context::new(&SHA256)))),
            _ => None,
        }
    }

    fn resolve_cipher(&self, choice: &CipherChoice) -> Option<Box<dyn Cipher>> {
        Some(Box::new(Aead { choice: *choice, key: None }))
    }
}

/// `getrandom(2)`. The generator of AWS-LC seeds itself from CPU jitter on first use, which would
/// delay the first connection of a process.
struct KernelRandom;

impl Random for KernelRandom {
    fn try_fill_bytes(&mut self, out: &mut [u8]) -> Result<(), Error> {
        getrandom::fill(out).map_err(|_| Error::Rng)
    }
}

#[derive(Default)]
struct X25519 {
    private: [u8; KEY_BYTES],
    public: [u8; KEY_BYTES],
}

impl X25519 {
    fn private_key(&self) -> PrivateKey {
        PrivateKey::from_private_key(&agreement::X25519, &self.private)
            .expect("any 32 bytes are an X25519 key")
    }
}

impl Dh for X25519 {
    fn name(&self) -> &'static str {
        "25519"
    }

    fn pub_len(&self) -> usize {
        KEY_BYTES
    }

    fn priv_len(&self) -> usize {
        KEY_BYTES
    }

    fn set(&mut self, private: &[u8]) {
        self.private.copy_from_slice(private);
        let public = self.private_key().compute_public_key().expect("the private key is valid");
        self.public.copy_from_slice(public.as_ref());
    }

    fn generate(&mut self, random: &mut dyn Random) -> Result<(), Error> {
        let mut private = [0; KEY_BYTES];
        random.try_fill_bytes(&mut private)?;
        self.set(&private);
        Ok(())
    }

    fn pubkey(&self) -> &[u8] {
        &self.public
    }

    fn privkey(&self) -> &[u8] {
        &self.private
    }

    fn dh(&self, peer: &[u8], out: &mut [u8]) -> Result<(), Error> {
        // `snow` sizes both buffers for its largest curve.
        let peer = UnparsedPublicKey::new(&agreement::X25519, &peer[..KEY_BYTES]);
        agreement::agree(&self.private_key(), peer, Error::Dh, |secret| {
            out[..KEY_BYTES].copy_from_slice(secret);
            Ok(())
        })
    }
}

struct Sha256(digest::Context);

impl Hash for Sha256 {
    fn name(&self) -> &'static str {
        "SHA256"
    }

    fn block_len(&self) -> usize {
        SHA256.block_len()
    }

    fn hash_len(&self) -> usize {
        SHA256.output_len()
    }

    fn reset(&mut self) {
        self.0 = digest::Context::new(&SHA256);
    }

    fn input(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn result(&mut self, out: &mut [u8]) {
        out[..self.hash_len()].copy_from_slice(self.0.clone().finish().as_ref());
    }
}

/// Either cipher. The caller supplies the nonce counter and never repeats a value.
struct Aead {
    choice: CipherChoice,
    key: Option<LessSafeKey>,
}

impl Aead {
    fn key(&self) -> &LessSafeKey {
        self.key.as_ref().expect("snow sets the key before it uses a cipher")
    }

    /// Four zero bytes, then the counter in the byte order that Noise specifies for the cipher.
    fn nonce(&self, counter: u64) -> Nonce {
        let mut nonce = [0; NONCE_LEN];
        nonce[4..].copy_from_slice(&match self.choice {
            CipherChoice::AESGCM => counter.to_be_bytes(),
            CipherChoice::ChaChaPoly => counter.to_le_bytes(),
        });
        Nonce::assume_unique_for_key(nonce)
    }
}

impl Cipher for Aead {
    fn name(&self) -> &'static str {
        match self.choice {
            CipherChoice::AESGCM => "AESGCM",
            CipherChoice::ChaChaPoly => "ChaChaPoly",
        }
    }

    fn set(&mut self, key: &[u8; KEY_BYTES]) {
        let algorithm = match self.choice {
            CipherChoice::AESGCM => &aead::AES_256_GCM,
            CipherChoice::ChaChaPoly => &aead::CHACHA20_POLY1305,
        };
        let key = UnboundKey::new(algorithm, key).expect("both ciphers have keys of 32 bytes");
        self.key = Some(LessSafeKey::new(key));
    }

    fn encrypt(&self, counter: u64, associated: &[u8], plaintext: &[u8], out: &mut [u8]) -> usize {
        let sealed_bytes = plaintext.len() + TAG_BYTES;
        let (ciphertext, tag) = out[..sealed_bytes].split_at_mut(plaintext.len());
        let nonce = self.nonce(counter);
        let associated = Aad::from(associated);
        self.key()
            .seal_out_of_place_scatter(nonce, associated, plaintext, ciphertext, &[], tag)
            .expect("the buffers have the exact lengths");
        sealed_bytes
    }

    fn decrypt(
        &self,
        counter: u64,
        associated: &[u8],
        sealed: &[u8],
        out: &mut [u8],
    ) -> Result<usize, Error> {
        let (ciphertext, tag) = sealed.split_last_chunk::<TAG_BYTES>().ok_or(Error::Decrypt)?;
        let plaintext = out.get_mut(..ciphertext.len()).ok_or(Error::Decrypt)?;
        let nonce = self.nonce(counter);
        let associated = Aad::from(associated);
        self.key()
            .open_separate_gather(nonce, associated, ciphertext, tag, plaintext)
            .map_err(|_| Error::Decrypt)?;
        Ok(ciphertext.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use snow::Builder;

    // Test vectors of Cacophony, an independent implementation of Noise. The two sides alternate:
    // two handshake messages, then four transport messages with the nonces 0 and 1.
    const PROLOGUE: &[u8] = b"John Galt";
    const PSK: &[u8; 32] = b"This is my Austrian perspective!";
    const EPHEMERAL_KEYS: [&str; 2] = [
        "893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a",
        "bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b",
    ];
    const PAYLOADS: [&[u8]; 6] = [
        b"Ludwig von Mises",
        b"Murray Rothbard",
        b"F. A. Hayek",
        b"Carl Menger",
        b"Jean-Baptiste Say",
        b"Eugen B\xf6hm von Bawerk",
    ];
    const AES_GCM_MESSAGES: [&str; 6] = [
        "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c7944\
         7c37a89fc17813788d30df2d59501d6066f5f8aecc3406bbd9829f2d24a531b1",
        "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843\
         2f29d79368ef9de4e1ae7a362fb05bf0ad668e026bf5714554497b3a720461",
        "7c01e898a6201f36aecee532e29cd0b7f8ffa29d3366ad0dce39a6",
        "a9ff535aace3db6a1da1a7fb00fe2de2622bb373abad9fb42c00e0",
        "6cfc49a3e65472edc2d0152abe5ce950170a8a47c959f30bd48b5f0aacf29adbfd",
        "9bc86e6d974ed21ba04604a94aa68de21677eb409ead070c0cd569b069ee19ba142aa4c1a9",
    ];
    const CHACHA_POLY_MESSAGES: [&str; 6] = [
        "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c7944\
         79b962b8aff8485742ac32f905ba45369e2465fb59e138a93d67a0d1266b6a54",
        "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f144808843\
         d6062704d5a9c422a8e834423f8c1feada7e8d0d910a1a2cd030fb584221e3",
        "e632c3763d7669067383433197a3baddf146e9e70ad4b4e9e59e0f",
        "64c6bee32ea91c8474bb4c21d7a700109ad45af77b29764ba5eb1e",
        "e2fa0bed0603b62d3ccac2ecabbf3fe33f3e86514909b323361626266cb2471cc8",
        "0c01dc9cec1fe4ddd692e8dd32188aa351088dc91183639a53b57aa4692b5ebdef8b8ca111",
    ];

    fn hex(text: &str) -> Vec<u8> {
        let byte = |at| u8::from_str_radix(&text[at..at + 2], 16).unwrap();
        (0..text.len()).step_by(2).map(byte).collect()
    }

    fn check(pattern: &str, messages: [&str; 6]) {
        let keys = EPHEMERAL_KEYS.map(hex);
        let [initiator, responder] = keys.each_ref().map(|key| {
            let builder = Builder::with_resolver(pattern.parse().unwrap(), Box::new(AwsLcResolver));
            let builder = builder.prologue(PROLOGUE).unwrap().psk(0, PSK).unwrap();
            builder.fixed_ephemeral_key_for_testing_only(key)
        });
        let messages = messages.map(hex);
        let mut out = [0; 128];
        let mut sides =
            [initiator.build_initiator().unwrap(), responder.build_responder().unwrap()];
        for (payload, message) in PAYLOADS.iter().zip(&messages).take(2) {
            let length = sides[0].write_message(payload, &mut out).unwrap();
            assert_eq!(&out[..length], message);
            let length = sides[1].read_message(message, &mut out).unwrap();
            assert_eq!(&out[..length], *payload);
            sides.reverse();
        }
        let mut sides = sides.map(|side| side.into_transport_mode().unwrap());
        for (payload, message) in PAYLOADS.iter().zip(&messages).skip(2) {
            let length = sides[0].write_message(payload, &mut out).unwrap();
            assert_eq!(&out[..length], message);
            assert_eq!(sides[1].read_message(&message[1..], &mut out), Err(Error::Decrypt));
            let length = sides[1].read_message(message, &mut out).unwrap();
            assert_eq!(&out[..length], *payload);
            sides.reverse();
        }
    }

    #[test]
    fn aes_gcm_matches_the_test_vector() {
        check("Noise_NNpsk0_25519_AESGCM_SHA256", AES_GCM_MESSAGES);
    }

    #[test]
    fn chacha_poly_matches_the_test_vector() {
        check("Noise_NNpsk0_25519_ChaChaPoly_SHA256", CHACHA_POLY_MESSAGES);
    }

    #[test]
    fn a_public_key_of_low_order_is_an_error() {
        let mut key = X25519::default();
        key.generate(&mut KernelRandom).unwrap();
        assert_eq!(key.dh(&[0; KEY_BYTES], &mut [0; KEY_BYTES]), Err(Error::Dh));
    }
}
