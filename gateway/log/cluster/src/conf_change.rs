//! Members and membership changes in the types of the `raft` crate.

use engine::CommandBuffer;
use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfChangeType, ConfState};
use sbe_schemas::journal::HostChange;
use sbe_schemas::types::HostPart;
use storage::membership::{Member, Part};

/// The members as Raft needs them.
pub(crate) fn conf_state(members: &[Member]) -> ConfState {
    let of = |part| members.iter().filter(move |m| m.part == part).map(|m| m.id);
    ConfState::from((of(Part::Voter).collect::<Vec<_>>(), of(Part::Learner).collect::<Vec<_>>()))
}

/// The change as Raft needs it. The command itself is the context, so that every host writes the
/// same bytes.
pub(crate) fn conf_change(command: &HostChange) -> ConfChange {
    let mut commands = CommandBuffer::new();
    assert!(commands.push(command), "an empty buffer has room");
    let mut change = ConfChange::default();
    change.set_change_type(match command.part.known() {
        Some(HostPart::Voter) => ConfChangeType::AddNode,
        Some(HostPart::Learner) => ConfChangeType::AddLearnerNode,
        Some(HostPart::Removed) | None => ConfChangeType::RemoveNode,
    });
    change.node_id = command.host.get();
    change.context = commands.bytes().to_vec().into();
    change
}

/// The change in the data of an entry.
pub(crate) fn parse(data: &[u8]) -> ConfChange {
    ConfChange::parse_from_bytes(data).expect("an entry of this cluster")
}
