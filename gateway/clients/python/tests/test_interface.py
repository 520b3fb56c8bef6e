"""The package agrees with portcullis.h, and passes no value that C would read as another."""

import ctypes
import decimal
import re
import tempfile
import unittest
from decimal import Decimal
from pathlib import Path

import portcullis
from portcullis import Memory, Session, Tls, _native
from portcullis._convert import from_fixed, to_fixed
from portcullis._query import QueryKind
from venue import ROOT, run

HEADER = ROOT / "gateway/clients/c/include/portcullis.h"
DECLARATIONS = re.sub("//.*", "", HEADER.read_text())
C_TYPES = {getattr(ctypes, f"c_{name}"): f"{name}_t" for name in ["uint8", "uint16", "uint32", "uint64", "int64"]}


class Header(unittest.TestCase):
    def assert_true_in_c(self, conditions: list[str]) -> None:
        source = Path(tempfile.mkdtemp()) / "check.c"
        assertions = "".join(f'_Static_assert({condition}, "differs");\n' for condition in conditions)
        source.write_text(f'#include "{HEADER}"\n{assertions}')
        run("cc", "-std=c11", "-fsyntax-only", source)

    def test_structures_have_the_fields_sizes_and_offsets_of_the_header(self) -> None:
        structures = dict(re.findall(r"typedef struct (\w+) \{(.*?)\}", DECLARATIONS, re.DOTALL))
        del structures["pc_decimal_text"]
        self.assertEqual(set(structures), {name for name in vars(_native) if name.startswith("pc_")})
        conditions = []
        for name, body in structures.items():
            structure = getattr(_native, name)
            self.assertEqual([field for field, _ in structure._fields_], re.findall(r"(\w+)(?:\[\d+\])?;", body))
            conditions.append(f"sizeof({name}) == {ctypes.sizeof(structure)}")
            for field, kind in structure._fields_:
                member = f"(({name} *)0)->{field}"
                conditions.append(f"offsetof({name}, {field}) == {getattr(structure, field).offset}")
                conditions.append(f"sizeof({member}) == {ctypes.sizeof(kind)}")
                if kind in C_TYPES:
                    conditions.append(f"_Generic({member}, {C_TYPES[kind]}: 1, default: 0)")
        self.assert_true_in_c(conditions)

    def test_functions_have_the_arguments_of_the_header(self) -> None:
        functions = dict(re.findall(r"enum pc_status (\w+)\((.*?)\);", DECLARATIONS, re.DOTALL))
        for name, kinds in _native.ARGUMENTS.items():
            declared = functions[name].replace("size_t", "uint64_t").split(",")
            expected = ["pointer" if "*" in argument else argument.split()[0] for argument in declared]
            self.assertEqual([C_TYPES.get(kind, "pointer") for kind in kinds], expected, name)

    def test_enums_have_the_values_of_the_header(self) -> None:
        conditions = []
        for name, prefix, enum in [
            ("pc_feed_event_kind", "PC_FEED_", portcullis.EventKind),
            ("pc_report_kind", "PC_REPORT_", portcullis.ReportKind),
            ("pc_side", "PC_", portcullis.Side),
            ("pc_order_type", "PC_", portcullis.OrderType),
            ("pc_time_in_force", "PC_", portcullis.TimeInForce),
            ("pc_line", "PC_LINE_", portcullis.Line),
            ("pc_query_kind", "PC_QUERY_", QueryKind),
        ]:
            self.assertEqual(DECLARATIONS.split(f"typedef enum {name} {{")[1].split("}")[0].count("="), len(enum), name)
            conditions += [f"{prefix}{member.name} == {member.value}" for member in enum]
        self.assert_true_in_c(conditions)


class Arguments(unittest.TestCase):
    def test_decimals_are_exact_in_any_context(self) -> None:
        hostile = decimal.Context(prec=1, Emin=-1, Emax=1, traps=list(decimal.getcontext().traps))
        with decimal.localcontext(hostile):
            for text, fixed in [("0", 0), ("100", 10**10), ("-0.00000001", -1), ("92233720368.54775807", 2**63 - 1)]:
                self.assertEqual([to_fixed(text, "price"), to_fixed(Decimal(text), "price")], [fixed, fixed])
                self.assertEqual(from_fixed(fixed).as_tuple(), Decimal(text).as_tuple())
            for value in [25, "2.5e1", "25.000000000000", Decimal("25.")]:
                self.assertEqual(to_fixed(value, "price"), 25 * 10**8)

    def test_inexact_decimals_are_rejected(self) -> None:
        for value in [1.5, True, None, b"1"]:
            with self.assertRaisesRegex(TypeError, "price must be a Decimal"):
                to_fixed(value, "price")
        for problem, values in {
            "finite": [Decimal("NaN"), Decimal("sNaN"), Decimal("Infinity")],
            "not a decimal": ["", "NaN", "1,5", "1\0", "1e" + "9" * 30],
            "8 decimal places": ["0.000000001", "1e-999999999"],
            "out of range": ["92233720368.54775808", "-92233720368.54775808", 10**5000, "1e999999999"],
        }.items():
            for value in values:
                with self.assertRaisesRegex(ValueError, problem):
                    to_fixed(value, "price")

    def test_wrong_options_are_rejected_before_connecting(self) -> None:
        for problem, options in [
            ("NUL", {"comp_id": "A\0B"}),
            ("NUL", {"hmac_key": "secret\0more"}),
            ("32 bytes", {"hmac_key": None, "ed25519_key": bytes(31)}),
            ("either", {"hmac_key": None}),
            ("timeout", {"timeout": 2**32}),
            ("timeout", {"timeout": float("nan")}),
            ("keepalive", {"keepalive": -1}),
            ("CancelOn", {"cancel_on": 256}),
            ("version", {"memory": Memory(2**64, 1, 1)}),
            ("response_timeout", {"response_timeout": 0}),
            ("both", {"tls": Tls(key_file="client.key")}),
            ("NUL", {"tls": Tls(server_name="A\0B")}),
            ("HOST:PORT", {"hosts": []}),
        ]:
            with self.assertRaisesRegex(ValueError, problem):
                Session(**{"hosts": "127.0.0.1:0", "comp_id": "A", "hmac_key": "secret", **options})

    def test_the_installed_package_has_types(self) -> None:
        directory = Path(portcullis.__file__).parent
        self.assertNotIn(ROOT / "gateway", directory.parents)
        self.assertTrue((directory / "py.typed").is_file())
