//! Validates base keys, names, branded IDs and integers.
//!
//! Uses no server types, so it can be unit-tested.

/// The maximum length of a name, such as a lane or deduplication ID, in bytes.
const NAME_MAX: usize = 256;

const BRANDED_LEN: usize = 14;
const NAMESPACE_LEN: usize = 3;

/// 2^63 - 1 in base 62. The digits are in byte order, so ID payloads can be compared as strings.
const BRANDED_PAYLOAD_MAX: &[u8] = b"AzL8n0Y58m7";

/// The number of digits in the largest protocol integer, 2^53 - 1.
const INTEGER_DIGITS_MAX: usize = 16;

fn is_plain(bytes: &[u8]) -> bool {
    !bytes.iter().any(|byte| matches!(byte, b'{' | b'}' | 0))
}

/// Splits `emq:{<name>}:<type>` into name and type. The name may be empty here, but cannot contain braces or NUL.
pub fn split_queue_key(key: &[u8]) -> Option<(&[u8], &[u8])> {
    let rest = key.strip_prefix(b"emq:{")?;
    let close = rest.iter().position(|byte| *byte == b'}')?;
    let (queue, tail) = rest.split_at(close);
    let key_type = tail.strip_prefix(b"}:")?;
    is_plain(queue).then_some((queue, key_type))
}

/// Whether a string is a queue's base key. The name must not be empty, because an empty hash tag would spread the queue
/// across hash slots.
pub fn is_base(text: &[u8]) -> bool {
    matches!(split_queue_key(text), Some((queue, b"")) if !queue.is_empty())
}

/// Whether a string is a valid name, such as a lane name.
pub fn is_name(text: &[u8]) -> bool {
    !text.is_empty() && text.len() <= NAME_MAX && is_plain(text)
}

/// Whether a string is a branded ID: three uppercase letters and eleven base-62 digits encoding a number below 2^63.
pub fn is_branded(text: &[u8]) -> bool {
    if text.len() != BRANDED_LEN {
        return false;
    }
    let (namespace, payload) = text.split_at(NAMESPACE_LEN);
    namespace.iter().all(u8::is_ascii_uppercase)
        && payload.iter().all(u8::is_ascii_alphanumeric)
        && payload <= BRANDED_PAYLOAD_MAX
}

/// Parses the exponent form of old stored values, such as `1.8e+12` (src/protocol/stored-integer.ts).
#[cold]
fn round_integer(text: &[u8]) -> Option<i64> {
    let is_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    let text = std::str::from_utf8(text).ok().filter(|text| text.len() <= INTEGER_DIGITS_MAX)?;
    let (mantissa, exponent) = text.split_once("e+")?;
    let fraction = mantissa.strip_prefix(|first| matches!(first, '1'..='9'))?;
    if !is_digits(fraction.strip_prefix('.').unwrap_or(fraction)) || !is_digits(exponent) || exponent.len() > 2 {
        return None;
    }
    text.parse::<f64>().ok().filter(|number| number % 1e8 == 0.0).map(|number| number as i64)
}

/// Whether a string is a canonical decimal integer, or an old stored one with an exponent, in the given range.
pub fn is_integer(text: &[u8], min: i64, max: i64) -> bool {
    let (is_negative, digits) = match text.split_first() {
        Some((b'-', rest)) => (true, rest),
        _ => (false, text),
    };
    if digits.is_empty() || digits.len() > INTEGER_DIGITS_MAX || !digits.iter().all(u8::is_ascii_digit) {
        return round_integer(text).is_some_and(|value| value >= min && value <= max);
    }
    // Leading zeros and `-0` are not canonical.
    if digits[0] == b'0' && text.len() > 1 {
        return false;
    }
    let size = digits.iter().fold(0_i64, |number, digit| number * 10 + i64::from(digit - b'0'));
    let value = if is_negative { -size } else { size };
    value >= min && value <= max
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_split_at_its_first_closing_brace() {
        assert_eq!(split_queue_key(b"emq:{orders}:pending"), Some((&b"orders"[..], &b"pending"[..])));
        assert_eq!(split_queue_key(b"emq:{a:b}:job:JOB0Nb1VTbfnu4"), Some((&b"a:b"[..], &b"job:JOB0Nb1VTbfnu4"[..])));
        assert_eq!(split_queue_key(b"emq:{}:pending"), Some((&b""[..], &b"pending"[..])));
        for key in [&b"emq:{a}b}:pending"[..], b"emq:{a{b}:pending", b"emq:{a\0}:pending", b"emq:{a}pending", b"emq:a"]
        {
            assert_eq!(split_queue_key(key), None);
        }
        assert_eq!(split_queue_key(b"mq:{orders}:pending"), None);
    }

    #[test]
    fn a_base_names_a_queue_and_nothing_else() {
        assert!(is_base(b"emq:{orders}:"));
        for key in [&b"emq:{}:"[..], b"emq:{orders}:pending", b"emq:{a}b}:", b"emq:{orders}"] {
            assert!(!is_base(key));
        }
    }

    #[test]
    fn branded_ids_are_fourteen_bytes_below_the_largest() {
        assert!(is_branded(b"JOB0Nb1VTbfnu4"));
        assert!(is_branded(b"JOBAzL8n0Y58m7"));
        for id in [&b"JOBAzL8n0Y58m8"[..], b"JoB0Nb1VTbfnu4", b"JOB0Nb1VTbfnu", b"JOB0Nb1VTbfn-4"] {
            assert!(!is_branded(id));
        }
    }

    #[test]
    fn integers_are_canonical_and_in_range() {
        assert!(is_integer(b"0", 0, 10) && is_integer(b"10", 0, 10) && is_integer(b"-3", -5, 0));
        for text in [&b""[..], b"-", b"-0", b"01", b"11", b"1.0", b" 1", b"+1", b"12345678901234567"] {
            assert!(!is_integer(text, 0, 10));
        }
    }

    #[test]
    fn only_round_integers_may_have_an_exponent() {
        assert!(is_integer(b"9e+8", 900_000_000, 900_000_000) && is_integer(b"1.8e+12", 0, 1_800_000_000_000));
        for text in [&b"1e+3"[..], b"9e8", b"9E+8", b"0e+8", b"-1e+8", b"1e+", b"1e+008", b"1..e+8", b"1e+16"] {
            assert!(!is_integer(text, -(1 << 53), 1 << 53));
        }
    }

    #[test]
    fn names_hold_no_brace_and_no_nul_and_have_an_end() {
        assert!(is_name(b"lane one") && is_name(&[b'x'; NAME_MAX]));
        for text in [&b""[..], b"a{", b"}", b"a\0b", &[b'x'; NAME_MAX + 1]] {
            assert!(!is_name(text));
        }
    }
}
