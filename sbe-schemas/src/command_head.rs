//! Accessors for the fields of [`CommandHead`] that hold more than their names say.
//!
//! Readers of the log know the fields by their names in the schema, so those stay. `unused` and
//! `reserved` have since got a meaning. A command that came over no client connection uses `slot`
//! and `conn_generation` for other numbers.

use crate::types::CommandHead;

impl CommandHead {
    /// Offset of the command's first extension in its slot; 0: it has none.
    #[inline(always)]
    pub fn extension_offset(&self) -> usize {
        self.unused.get().into()
    }

    /// Sets the [offset of the first extension](Self::extension_offset).
    #[inline(always)]
    pub fn set_extension_offset(&mut self, offset: u16) {
        self.unused.set(offset);
    }

    /// For whom the session sends the request: the number of another session, or 2³¹ plus the
    /// number of a customer's account; 0: for itself.
    #[inline(always)]
    pub fn on_behalf_of(&self) -> u32 {
        self.reserved.get()
    }

    /// Sets [for whom the session sends the request](Self::on_behalf_of).
    #[inline(always)]
    pub fn set_on_behalf_of(&mut self, principal: u32) {
        self.reserved.set(principal);
    }

    /// Of an operator's command: the number that joins the steps of a request and its response;
    /// 0: nobody waits for a response.
    #[inline]
    pub fn admin_ticket(&self) -> u32 {
        self.conn_generation.get()
    }

    /// The head of an operator's command with this [ticket](Self::admin_ticket).
    #[inline]
    pub fn for_admin_ticket(ticket: u32) -> Self {
        Self { conn_generation: ticket.into(), ..Self::ZERO }
    }

    /// Of a command from another partition: the low 32 bits of its number in the link.
    #[inline]
    pub fn link_entry_number(&self) -> u32 {
        self.conn_generation.get()
    }

    /// Sets the [number in the link](Self::link_entry_number).
    #[inline]
    pub fn set_link_entry_number(&mut self, number: u32) {
        self.conn_generation.set(number);
    }

    /// Of a command from another partition: the number of the request for all partitions that it
    /// belongs to; 0: none.
    #[inline]
    pub fn gather_number(&self) -> u16 {
        self.slot.get()
    }

    /// Sets the [number of the request for all partitions](Self::gather_number).
    #[inline]
    pub fn set_gather_number(&mut self, number: u16) {
        self.slot.set(number);
    }
}
