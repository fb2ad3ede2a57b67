// The tests follow with the reader.
