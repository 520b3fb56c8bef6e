//! The fields of the venue's messages that FIX 4.4 does not define.

/// Tag, name, type, and values with their names.
pub(super) type Own = (u16, &'static str, &'static str, &'static [(&'static str, &'static str)]);

/// Values of later versions for fields of FIX 4.4.
pub(super) const LATER_VALUES: &[(u16, &str, &str)] = &[
    (447, "N", "LEGAL_ENTITY_IDENTIFIER"),
    (447, "P", "SHORT_CODE_IDENTIFIER"),
    (452, "75", "LOCATION_ID"),
    (452, "96", "TAKE_UP_FIRM"),
    (452, "118", "OPERATOR"),
    (452, "122", "INVESTMENT_DECISION_MAKER"),
];

pub(super) const OWN: &[Own] = &[
    // As in other versions of FIX.
    (47, "Rule80A", "CHAR", &[]),
    (1094, "PegPriceType", "INT", &[("8", "TRAILING_STOP_PEG")]),
    (
        1385,
        "ContingencyType",
        "INT",
        &[("1", "ONE_CANCELS_THE_OTHER"), ("2", "ONE_TRIGGERS_THE_OTHER")],
    ),
    (
        1107,
        "TriggerPriceType",
        "CHAR",
        &[("1", "BEST_OFFER"), ("2", "LAST_TRADE"), ("3", "BEST_BID")],
    ),
    (204, "CustomerOrFirm", "INT", &[]),
    (1028, "ManualOrderIndicator", "BOOLEAN", &[]),
    (1031, "CustOrderHandlingInst", "MULTIPLEVALUESTRING", &[]),
    (1166, "QuoteMsgID", "STRING", &[]),
    (1724, "OrderOrigination", "INT", &[]),
    (1815, "TradingCapacity", "INT", &[]),
    (1816, "ClearingAccountType", "INT", &[]),
    (2376, "PartyRoleQualifier", "INT", &[]),
    (2404, "ComplianceText", "STRING", &[]),
    (2593, "NoOrderAttributes", "NUMINGROUP", &[]),
    (2594, "OrderAttributeType", "INT", &[]),
    (2595, "OrderAttributeValue", "STRING", &[]),
    (8015, "OrderAttributeTypes", "STRING", &[]),
    // User-defined.
    (5018, "PostOnlySlide", "BOOLEAN", &[]),
    (
        5019,
        "SelfTradePrevention",
        "CHAR",
        &[
            ("0", "SESSION_DEFAULT"),
            ("1", "ALLOW"),
            ("2", "CANCEL_NEWEST"),
            ("3", "CANCEL_OLDEST"),
            ("4", "CANCEL_BOTH"),
            ("5", "DECREMENT"),
        ],
    ),
    (
        5020,
        "MassCancelScope",
        "CHAR",
        &[("1", "SESSION"), ("2", "USER"), ("3", "ACCOUNT"), ("4", "FIRM")],
    ),
    (5021, "MassCancelAccount", "STRING", &[]),
    (5022, "LogSeq", "SEQNUM", &[]),
    (5023, "DeadManTimer", "INT", &[]),
    (5024, "BookState", "INT", &[("2", "RECOVERING")]),
    (5025, "BookRptSeq", "SEQNUM", &[]),
    (5026, "VenueTags", "BOOLEAN", &[]),
    (5027, "OpenBuyQty", "QTY", &[]),
    (5028, "OpenSellQty", "QTY", &[]),
    (5029, "MakerFee", "PERCENTAGE", &[]),
    (5030, "TakerFee", "PERCENTAGE", &[]),
    (5031, "InstrumentDetails", "BOOLEAN", &[("Y", "YES"), ("N", "NO")]),
    (8013, "CancelOnDisconnect", "CHAR", &[("Y", "YES"), ("L", "NOT_AFTER_LOGOUT"), ("N", "NO")]),
];
