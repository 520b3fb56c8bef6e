//! Identifies completions: operation, slot and generation in the 64 bits that the kernel returns
//! unchanged.

/// The operation that has completed: the lowest byte of `user_data`, below slot and generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Operation {
    Accept,
    Receive,
    Send,
    /// Stops the receive.
    Pause,
    /// Cancels every operation of the connection.
    CancelAll,
    /// Cancels the accept of a listener.
    CancelAccept,
    Bell,
    /// Sent by `Drop`.
    CancelEverything,
    /// The write of a file; see `files.rs`.
    Write,
    /// Waits for the other descriptor that wakes the thread.
    Watched,
}

impl Operation {
    pub(super) fn of(user_data: u64) -> Self {
        match user_data as u8 {
            0 => Self::Accept,
            1 => Self::Receive,
            2 => Self::Send,
            3 => Self::Pause,
            4 => Self::CancelAll,
            5 => Self::CancelAccept,
            6 => Self::Bell,
            7 => Self::CancelEverything,
            8 => Self::Write,
            9 => Self::Watched,
            other => panic!("a completion of an operation {other} that was never started"),
        }
    }

    /// From the top: `generation` (32 bits), `slot` (16), 8 unused bits, the operation.
    pub(super) fn user_data(self, slot: u16, generation: u32) -> u64 {
        u64::from(generation) << 32 | u64::from(slot) << 16 | self as u64
    }
}

/// Slot and generation of a completion. For an accept, the slot is the listener's number.
pub(super) fn owner(user_data: u64) -> (u16, u32) {
    ((user_data >> 16) as u16, (user_data >> 32) as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_and_its_owner_survive_the_trip_through_the_kernel() {
        use Operation::*;
        let all = [
            Accept,
            Receive,
            Send,
            Pause,
            CancelAll,
            CancelAccept,
            Bell,
            CancelEverything,
            Write,
            Watched,
        ];
        for operation in all {
            let user_data = operation.user_data(0xabcd, 0x1234_5678);
            assert_eq!(Operation::of(user_data), operation);
            assert_eq!(owner(user_data), (0xabcd, 0x1234_5678));
        }
    }
}
