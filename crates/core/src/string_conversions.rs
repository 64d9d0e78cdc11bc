//! The conversions that `#[serde(into = "String", try_from = "String")]` needs.

/// Converts a type to a `String` with its `Display`, and back with its `FromStr`.
#[macro_export]
macro_rules! impl_string_conversions {
    ($name:ty) => {
        impl From<$name> for String {
            fn from(value: $name) -> Self {
                value.to_string()
            }
        }

        impl TryFrom<String> for $name {
            type Error = <Self as std::str::FromStr>::Err;

            fn try_from(text: String) -> Result<Self, Self::Error> {
                text.parse()
            }
        }
    };
}
